using Sched.V1;

namespace Sched.Tests.Production;

/// <summary>The secrets of the cluster's API tokens. Each application has its own, with the narrowest role.</summary>
internal sealed record Tokens
{
    public required string Admin { get; init; }

    /// <summary>The application that owns the <see cref="SampleObjects"/>.</summary>
    public required string Shop { get; init; }

    /// <summary>An application in the default namespace, for a test's own jobs.</summary>
    public required string Load { get; init; }

    /// <summary>The clients and workers of the black-box workload.</summary>
    public required string Workload { get; init; }

    public required string Backup { get; init; }

    public required string Revoked { get; init; }

    /// <param name="root">A client of the admin socket.</param>
    public static async Task<Tokens> CreateAsync(Sdk.SchedClient root)
    {
        var access = new AccessService.AccessServiceClient(root.Invoker);
        var tokens = new Tokens
        {
            Admin = await NewAsync("anna", Role.Admin),
            Shop = await NewAsync("shop-web", Role.App, SampleObjects.Namespace),
            Load = await NewAsync("load", Role.App, "default"),
            Workload = await NewAsync("workload", Role.Operate, WorkloadRunner.Namespace),
            Backup = await NewAsync("backups", Role.Backup),
            Revoked = await NewAsync("leaked", Role.Admin),
        };
        await access.RevokeTokensAsync(new() { Name = "leaked" });
        return tokens;

        async Task<string> NewAsync(string name, Role role, string space = "") => (await IssuedToken.CreateAsync(
            hash => access.CreateTokenAsync(
                new() { Name = name, Hash = hash, Grants = { new RoleBinding { Role = role, Namespace = space } } })))
            .Secret;
    }
}
