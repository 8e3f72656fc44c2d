using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Cluster;

/// <summary>A node of a demo or benchmark. It has neither tokens nor TLS.</summary>
internal sealed class LocalNode(string name, string directory) : NodeProcess(name, Path.Combine(directory, name))
{
    public void Start(string schedd, IEnumerable<LocalNode> members, bool bootstrap) => Launch(
        schedd,
        [
            .. Identity, "--no-auth", .. members.SelectMany(static member => new[] { "--member", member.Membership }),
            .. bootstrap ? (string[])["--bootstrap"] : [],
        ]);
}
