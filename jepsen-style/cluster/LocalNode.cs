using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Cluster;

/// <summary>A node of a demo or benchmark. It serves its API without TLS.</summary>
internal sealed class LocalNode(string name, string directory) : NodeProcess(name, Path.Combine(directory, name))
{
    /// <summary>The flags that configure authentication.</summary>
    public string[] Access { get; set; } = ["--no-auth"];

    public void Start(string schedd, IEnumerable<LocalNode> members, bool bootstrap) => Launch(
        schedd,
        [
            .. Identity, .. Access, .. members.SelectMany(static member => new[] { "--member", member.Membership }),
            .. bootstrap ? (string[])["--bootstrap"] : [],
        ]);
}
