using System.Text.Json.Nodes;

namespace Sched.Cli.Workers;

/// <summary>
/// Finds the fields of a Job that weaken a pod's isolation from its node. The rules are those of the baseline Pod
/// Security Standard, tightened for volume types and sysctls, plus the fields that bypass the scheduler.
/// </summary>
internal static class PodPrivileges
{
    private const string AppArmorAnnotation = "container.apparmor.security.beta.kubernetes.io/";

    private static readonly string[] ContainerLists = ["containers", "initContainers", "ephemeralContainers"];
    private static readonly string[] PodFields = ["hostNetwork", "hostPID", "hostIPC", "nodeName"];

    private static readonly string[] ContextFields =
    [
        "privileged", "sysctls", "windowsOptions.hostProcess", "seLinuxOptions.type", "seLinuxOptions.user",
        "seLinuxOptions.role",
    ];

    private static readonly string[] Profiles = ["seccompProfile", "appArmorProfile"];

    // The kubelet sends these requests from the node's network.
    private static readonly string[] HostFields =
    [
        .. from probe in "livenessProbe readinessProbe startupProbe lifecycle.postStart lifecycle.preStop".Split(' ')
           from action in "httpGet tcpSocket".Split(' ')
           select $"{probe}.{action}.host",
    ];

    private static readonly string[] SafeVolumeKeys =
    [
        "name", "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image", "nfs", "persistentVolumeClaim",
        "projected", "secret",
    ];

    private static readonly string[] SafeCapabilities =
    [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP",
        "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ];

    /// <summary>Returns the names of the privileged fields in a Job's spec.</summary>
    /// <exception cref="InvalidOperationException">A field has the wrong JSON type.</exception>
    public static IEnumerable<string> Find(JsonNode job)
    {
        var pod = job["template"]!["spec"]!;
        var annotations = job["template"]!["metadata"]?["annotations"]?.AsObject() ?? [];
        var isCritical = ((string?)pod["priorityClassName"])?.StartsWith("system-", StringComparison.Ordinal) is true;
        string[] found =
        [
            .. SetFields(job, ["managedBy"]),
            .. SetFields(pod, PodFields),
            .. isCritical ? ["priorityClassName"] : Array.Empty<string>(),
            .. OfContext(pod["securityContext"]),
            .. Items(pod["volumes"]).SelectMany(static volume => volume.AsObject())
                .Where(static source => source.Value is not null).Select(static source => source.Key)
                .Except(SafeVolumeKeys),
            .. annotations.Where(static each => each.Key.StartsWith(AppArmorAnnotation, StringComparison.Ordinal)
                && (string?)each.Value == "unconfined").Select(static each => each.Key),
            .. ContainersOf(pod).SelectMany(OfContainer),
        ];
        return found.Distinct();
    }

    public static IEnumerable<JsonNode> ContainersOf(JsonNode pod) =>
        ContainerLists.SelectMany(list => Items(pod[list]));

    private static IEnumerable<string> OfContainer(JsonNode container) =>
    [
        .. OfContext(container["securityContext"]),
        .. SetFields(container, HostFields),
        .. Items(container["ports"]).SelectMany(static port => SetFields(port, ["hostPort"])),
    ];

    private static IEnumerable<string> OfContext(JsonNode? context) =>
    [
        .. SetFields(context, ContextFields),
        .. (string?)context?["procMount"] is null or "Default" ? Array.Empty<string>() : ["procMount"],
        .. Profiles.Where(profile => (string?)context?[profile]?["type"] == "Unconfined"),
        .. Items(context?["capabilities"]?["add"]).Select(static name => (string)name!).Except(SafeCapabilities)
            .Select(static name => $"capability {name}"),
    ];

    // Returns the paths whose value is anything but the zero value of its type.
    private static IEnumerable<string> SetFields(JsonNode? parent, string[] paths) => paths.Where(path =>
        path.Split('.').Aggregate(parent, static (node, key) => node?[key])?.ToJsonString()
            is not (null or "false" or "0" or "\"\"" or "[]"));

    private static IEnumerable<JsonNode> Items(JsonNode? list) => list?.AsArray().OfType<JsonNode>() ?? [];
}
