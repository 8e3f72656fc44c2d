using Sched.Server.Storage;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Which data directories may be emptied automatically.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("sched-directory-").FullName;

    private string State => Path.Combine(_path, "state");

    public void Dispose() => Directory.Delete(_path, recursive: true);

    [Fact]
    public void A_removed_node_is_reset_only_on_request_and_never_bootstraps()
    {
        var oldId = Use(static directory => directory.Retire("Removed.", isRemoved: true));
        Assert.True(Assert.Throws<DataDirectoryException>(() => Open(resetsRemoved: false)).IsRetired);

        using var reset = Open(resetsRemoved: true);

        Assert.NotEqual(oldId, reset.NodeId);
        Assert.Equal((null, true, false), (reset.ClusterId, reset.HasFoundCluster, File.Exists(State)));
    }

    [Fact]
    public void A_diverged_node_is_not_reset()
    {
        Use(static directory => directory.Retire("Diverged."));
        Assert.True(Assert.Throws<DataDirectoryException>(() => Open(resetsRemoved: true)).IsRetired);
        Assert.True(File.Exists(State));
    }

    [Fact]
    public void A_restore_can_use_the_volume_of_a_waiting_node_or_of_an_interrupted_restore()
    {
        Directory.CreateDirectory(Path.Combine(_path, "lost+found"));
        using (Open(resetsRemoved: false))
        {
            Assert.Throws<DataDirectoryException>(() => DataDirectory.OpenNew(_path));
        }

        DataDirectory.OpenNew(_path).Dispose();
        File.WriteAllText(State, "");
        DataDirectory.OpenNew(_path).Dispose();
        Assert.False(File.Exists(State));
    }

    [Fact]
    public void A_restore_does_not_overwrite_a_member()
    {
        Use(static _ => { });
        Assert.Throws<DataDirectoryException>(() => DataDirectory.OpenNew(_path));
        Assert.True(File.Exists(State));
    }

    private DataDirectory Open(bool resetsRemoved) => DataDirectory.Open(_path, "test", "n1", resetsRemoved);

    // Makes the directory that of a member with some state, and returns the node ID.
    private string Use(Action<DataDirectory> change)
    {
        using var directory = Open(resetsRemoved: false);
        directory.RecordClusterId(Guid.NewGuid());
        File.WriteAllText(State, "");
        change(directory);
        return directory.NodeId;
    }
}
