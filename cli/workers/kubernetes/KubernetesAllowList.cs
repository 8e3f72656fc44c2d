using System.Text.RegularExpressions;

namespace Sched.Cli.Workers;

/// <summary>The namespaces, service accounts and privileges that a worker's operator has allowed.</summary>
internal sealed partial class KubernetesAllowList
{
    private readonly string[] _namespaces;
    private readonly string[] _serviceAccounts;
    private readonly bool _allowsPrivileged;

    /// <exception cref="UsageException">A name is invalid, or a service account is in another namespace.</exception>
    public KubernetesAllowList(string[] namespaces, string[] serviceAccounts, bool allowsPrivileged)
    {
        if (Array.Find(namespaces, static name => !Name().IsMatch(name)) is { } invalid)
        {
            throw new UsageException(
                $"--allow-namespace: '{invalid}' is not a Kubernetes namespace. Use a name such as reports, and repeat "
                + "the option for each namespace.");
        }

        foreach (var account in serviceAccounts)
        {
            if (account.Split('/') is not [var space, var name] || !namespaces.Contains(space) || !Name().IsMatch(name))
            {
                throw new UsageException(
                    $"--allow-service-account: '{account}' is not a service account in an allowed namespace. Use "
                    + $"NAMESPACE/NAME, such as {namespaces[0]}/default.");
            }
        }

        (_namespaces, _serviceAccounts, _allowsPrivileged) = (namespaces, serviceAccounts, allowsPrivileged);
    }

    /// <summary>The options that a worker needs to run a template.</summary>
    public static IEnumerable<string> OptionsFor(JobTemplate template) =>
    [
        $"--allow-namespace {template.Namespace}",
        $"--allow-service-account {template.Namespace}/{template.ServiceAccount}",
        .. template.Privileges.Count > 0 ? ["--allow-privileged"] : Array.Empty<string>(),
    ];

    /// <summary>Returns why this worker must not run a template, or null if it may.</summary>
    public string? WhyNot(JobTemplate template)
    {
        var account = $"{template.Namespace}/{template.ServiceAccount}";
        var what = !_namespaces.Contains(template.Namespace) ? $"the Kubernetes namespace '{template.Namespace}'"
            : !_serviceAccounts.Contains(account) ? $"the service account '{account}'"
            : !_allowsPrivileged && template.Privileges.Count > 0 ? string.Join(", ", template.Privileges)
            : null;
        return what is null ? null
            : $"This worker does not allow {what}. Change the Job template, or start a worker with "
                + string.Join(' ', OptionsFor(template));
    }

    [GeneratedRegex(@"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?\z")]
    private static partial Regex Name();
}
