using System.Text;
using k8s;

namespace Sched.Cli.Workers;

/// <summary>Reads the current context of a kubeconfig file.</summary>
internal static class KubeconfigFile
{
    public static KubernetesClientConfiguration Read(string path)
    {
        var file = KubernetesClientConfiguration.LoadKubeConfig(path);
        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigObject(file);
        if (configuration.SslCaCerts is null)
        {
            return configuration;
        }

        // The client reads only the first certificate of a CA bundle, which has several during a CA rotation.
        var context = file.Contexts.First(each => IsSame(each.Name, file.CurrentContext)).ContextDetails;
        var cluster = file.Clusters.First(each => IsSame(each.Name, context.Cluster)).ClusterEndpoint;
        var directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        configuration.SslCaCerts = [];
        configuration.SslCaCerts.ImportFromPem(cluster.CertificateAuthorityData is { Length: > 0 } data
            ? Encoding.UTF8.GetString(Convert.FromBase64String(data))
            : File.ReadAllText(Path.Combine(directory, cluster.CertificateAuthority)));
        return configuration;
    }

    private static bool IsSame(string name, string other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);
}
