namespace Sched.Cli.Cluster;

/// <summary>
/// Where a repository's off-site copy is stored. Names are relative to the repository, with forward slashes. Each
/// method throws <see cref="IOException"/> if it fails.
/// </summary>
internal interface ICopyTarget
{
    /// <summary>Returns the length of each file, by its name.</summary>
    Task<Dictionary<string, long>> ListAsync(CancellationToken stop);

    /// <summary>Uploads files of the repository, and skips those that no longer exist.</summary>
    Task UploadAsync(IReadOnlyList<string> names, CancellationToken stop);

    Task DeleteAsync(IReadOnlyList<string> names, CancellationToken stop);
}
