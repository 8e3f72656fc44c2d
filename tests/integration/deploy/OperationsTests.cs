using Xunit;

namespace Sched.Tests.Integration.Machines;

/// <summary>
/// Runs the procedures in docs/operate with real systemd units and users. Each test leaves three healthy nodes.
/// </summary>
[Trait("Category", "Scheduled")]
public sealed class OperationsTests(SchedMachines machines, ITestOutputHelper output) : IClassFixture<SchedMachines>
{
    // The backup file name used in the documentation.
    private const string Backup = "/var/backups/sched/sched-2031-07-01T000000Z.backup";

    private const string UntilLed = "until schedctl cluster status; do sleep 1; done";

    private const string UntilThree = """
        until test "$(schedctl cluster status | grep -cE '^n[123] .*(leader|follower) ')" = 3; do sleep 1; done
        """;

    private const string Worker = "$(schedctl worker list --queue mail | grep -o '^n1/[0-9]*')";

    // Nonzero exit codes to tolerate, because some documented commands handle alerts that are not firing in this test.
    private const int Rejected = 1;
    private const int Alerts = 6;

    // The order matters: the queue 'mail' can be deleted (namespaces) only after its worker has been drained
    // (high-availability).
    private static readonly DocScript[] Pages =
    [
        Guide("troubleshooting"), Guide("notifications"), Guide("monitoring"), Guide("backup"),
        Guide("capacity-planning"), Guide("high-availability"), Guide("upgrade"), Guide("tls"),
        Guide("disaster-recovery"), Guide("namespaces"),
    ];

    // The sections that have their own tests. "Upgrade each node" needs SSH and a newer package, so InstallationTests
    // performs the equivalent steps.
    private static readonly string[] Apart =
    [
        "Take a backup", "Schedule nightly backups", "Restore a cluster", "Recover deleted jobs",
        "Move to a larger disk", "Add a node", "Remove a node", "Replace a node", "Change a node's address",
        "Reset an invalid Raft term", "Recover from quorum loss", "Upgrade each node",
    ];

    private static readonly string StartEmpty = Scripts("Replace a node")[0];

    [Fact]
    public async Task The_systemd_guide_sets_up_three_nodes_and_a_worker()
    {
        await machines[1].RunAsync(Guide("systemd").Scripts("Start a worker")[1]);

        var printed = await machines[1].RunAsync("journalctl --unit sched-worker@mail");
        Assert.Contains("first-mail: mail to anna@example.org\n", printed, StringComparison.Ordinal);

        // A single-node cluster can start with only --data-dir, but a member of a larger cluster must refuse to.
        var rejected = await machines[1].RunAsync("""
            systemctl stop schedd
            ! schedd --data-dir /var/lib/sched 2>&1
            systemctl start schedd
            """);
        MessageAssert.HasLine(rejected, "--raft", "--peer", "10.0.0.1:7071");
        await machines[1].RunAsync(UntilThree);
    }

    [Fact]
    public async Task The_nightly_backup_is_not_readable_by_other_jobs()
    {
        if (Scripts("Take a backup") is not [var manually, var verify]
            || Scripts("Schedule nightly backups") is not [var prepare, var tryIt])
        {
            throw new InvalidDataException("The section has other steps now.");
        }

        await machines[1].RunAsync($"{manually}schedctl backup {Backup}\n{verify}{prepare}");

        // First take a manual backup as root. The backup job must still succeed even though its worker cannot read
        // root's backup file.
        await machines[1].RunAsync(manually);
        var made = await machines[1].RunAsync(
            $"{tryIt}find /var/backups/sched -user sched-backup -newer /etc/sched/jobs/backups");

        Assert.Matches(@"\n/var/backups/sched/sched-20\d\d", made);
        await machines[1].RunAsync(
            "runuser -u sched-worker -- test ! -r /var/backups/sched -a ! -r /etc/sched/backups.token");
    }

    [Fact]
    public async Task The_continuous_backup_unit_keeps_a_repository_that_other_users_cannot_read()
    {
        var page = Guide("continuous-backup");
        if (page.Scripts("Start a continuous backup") is not [var start, var list])
        {
            throw new InvalidDataException("The section has other steps now.");
        }

        await machines[1].RunAsync($"""
            {start}
            until {list.Trim()}; do sleep 1; done
            {page.Scripts("Repair a repository")[0]}
            {page.Scripts("Monitor the backup")[0]}
            runuser -u sched-worker -- test ! -r /var/backups/sched-repository -a ! -r /etc/sched/archive.token
            systemctl disable --now sched-backup
            test "$(systemctl show --value --property Result sched-backup)" = success
            """);
    }

    [Fact]
    public async Task A_backup_is_restored_on_a_new_machine()
    {
        await machines[1].RunAsync("schedctl job submit --id kept --type t --due +1h; schedctl backup /srv/backup");
        await OnNodesAsync("systemctl stop schedd");

        var job = await machines[4].RunAsync($"""
            systemctl stop schedd
            rm -r /var/lib/sched/*
            install -D /srv/backup {Backup}
            {Script("Restore a cluster", "schedd restore")}
            export SCHED_ENDPOINTS=unix:/var/lib/sched/admin.sock
            {UntilLed}
            {Script("Restore a cluster", "cluster resume").Trim()} --yes
            schedctl job get kept
            """);

        Assert.Contains("SCHEDULED", job, StringComparison.Ordinal);
        await machines[4].RunAsync(StartEmpty);
        await OnNodesAsync("systemctl start schedd");
        await machines[1].RunAsync(UntilThree);
    }

    [Fact]
    public async Task The_last_node_continues_alone_and_the_other_nodes_rejoin()
    {
        await machines[1].RunAsync("schedctl job submit --id last --type t --due +1h");
        await Task.WhenAll(machines[2].RunAsync(StartEmpty), machines[3].RunAsync(StartEmpty));

        await machines[1].RunAsync(Script("Recover from quorum loss", "force-quorum"));

        await machines[1].RunAsync($"""
            {UntilLed}
            schedctl job get last
            {UntilThree}
            """);
    }

    [Fact]
    public async Task A_node_moves_to_a_larger_disk()
    {
        await machines[3].AddDiskAsync("/dev/sdc", 4);

        foreach (var step in Scripts("Move to a larger disk"))
        {
            await machines[3].RunAsync(step);
        }

        Assert.Equal("/dev/sdc\n", await machines[3].RunAsync("findmnt --noheadings --output SOURCE /var/lib/sched"));
        Assert.Equal("", await machines[3].RunAsync("mount /dev/sdb /mnt && ls -A /mnt && umount /mnt"));
        await machines[1].RunAsync(UntilThree);
    }

    [Fact]
    public async Task A_node_that_lost_its_disk_is_replaced_with_the_suggested_command()
    {
        var replace = Scripts("Replace a node")[1];
        await machines[2].RunAsync(StartEmpty);

        var alert = await machines[1].RunAsync(
            "until schedctl status | grep --after-context 2 '^MEMBER_DATA_LOST n2'; do sleep 1; done");

        Assert.Contains($"\n  {replace}", alert, StringComparison.Ordinal);
        await machines[1].RunAsync($"""
            {replace}
            while schedctl status | grep MEMBER_DATA_LOST; do sleep 1; done
            {UntilThree}
            """);
    }

    [Fact]
    public async Task A_fourth_node_joins_leaves_and_replaces_another_node()
    {
        await machines[1].RunAsync(Script("Add a node", "n4=") + Scripts("Remove a node")[0]);

        // The removed node's data directory is now unusable, and systemd does not restart the node.
        await machines[4].RunAsync("""
            until systemctl is-failed schedd; do sleep 1; done
            if systemctl start schedd; then exit 1; fi
            """);
        await machines[4].RunAsync($"""
            ip address add 10.0.0.5/24 dev eth0
            sed -i 's/n4/n5/; s/10.0.0.4:/10.0.0.5:/' /etc/sched/schedd.json
            {StartEmpty}
            """);
        await machines[1].RunAsync(Scripts("Replace a node")[^1]);

        // The replaced node has the setting 'join', so it becomes a member again by itself once it is empty.
        await machines[2].RunAsync(StartEmpty);
        await machines[1].RunAsync($"{UntilThree}\nuntil schedctl cluster remove n5; do sleep 1; done");
        await machines[4].RunAsync($"""
            sed -i 's/n5/n4/; s/10.0.0.5:/10.0.0.4:/' /etc/sched/schedd.json
            {StartEmpty}
            """);
    }

    [Fact]
    public async Task A_node_rejoins_with_a_new_address()
    {
        await machines[3].RunAsync($"""
            ip address flush dev eth0
            ip address add 10.0.0.13/24 dev eth0
            {Scripts("Change a node's address")[0]}
            """);
        await machines[1].RunAsync(
            "until schedctl cluster status | grep '10.0.0.13:7070 *follower'; do sleep 1; done");

        await machines[3].RunAsync("""
            ip address add 10.0.0.3/24 dev eth0
            sed -i 's/10.0.0.13:/10.0.0.3:/' /etc/sched/schedd.json
            systemctl restart schedd
            """);
        await machines[1].RunAsync($"until schedctl cluster status | grep 10.0.0.3:; do sleep 1; done\n{UntilThree}");
    }

    [Fact]
    public async Task Deleted_jobs_are_recovered_from_a_backup()
    {
        if (Scripts("Recover deleted jobs") is not [var open, var list, var submit, var schedules])
        {
            throw new InvalidDataException("The section has other steps now.");
        }

        await machines[1].RunAsync($"""
            mkdir -p /var/backups/sched
            schedctl job submit --id wanted --type t --queue mail --due +1h
            schedctl schedule put nightly --cron '0 2 * * *' --type t
            (umask 077; schedctl token create recovery --role operate > recovery.token)
            schedctl backup {Backup}
            schedctl job delete wanted
            """);
        using var opened = machines[1].Start(open);
        await opened.WaitForOutputAsync("CLUSTER_PAUSED");

        var jobs = await machines[1].RunAsync($"""
            SCHED_TOKEN_FILE=recovery.token {list}{submit}
            schedctl job list --queue mail
            SCHED_TOKEN_FILE=recovery.token {schedules}
            """);

        Assert.Contains("wanted", jobs, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_term_is_lowered_while_all_nodes_are_stopped()
    {
        await OnNodesAsync("systemctl stop schedd");
        await OnNodesAsync(Scripts("Reset an invalid Raft term")[0]);
        await OnNodesAsync("systemctl start schedd");
        await machines[1].RunAsync(UntilThree);
    }

    [Fact]
    public async Task All_other_documented_commands_succeed()
    {
        var scripts = Pages.SelectMany(static page => page.Sections.Except(Apart).SelectMany(page.Scripts)).ToArray();
        Assert.InRange(scripts.Length, 20, 60);
        await machines[1].RunAsync("""
            schedctl job submit --id ID --type t --queue mail
            schedctl schedule put backup --cron '0 2 * * *' --type backup
            """);
        foreach (var script in scripts)
        {
            var command = script.Replace("web1/1234", Worker, StringComparison.Ordinal)

                // Skip the interactive confirmation.
                .Replace("accept-time", "accept-time --yes", StringComparison.Ordinal)
                .Replace("--force", "--force --yes", StringComparison.Ordinal);
            using var shell = machines[1].Start(command);
            var end = await shell.EndAsync();
            var isAboutAlerts = command.Contains("status") || command.Contains("schedctl alert");
            Assert.True(
                end.ExitCode == 0 || (end.ExitCode is Rejected or Alerts && isAboutAlerts),
                $"{command}\nended with {end.ExitCode}: {end.Text}");
        }

        output.WriteLine($"Ran {scripts.Length} documented scripts.");

        // Restart the worker, which one of the commands drained.
        await machines[1].RunAsync($"systemctl start sched-worker@mail\n{UntilThree}");
    }

    private static DocScript Guide(string name) => DocScript.Of($"docs/operate/{name}.md");

    private static string[] Scripts(string section) =>
        Pages.Single(page => page.Sections.Contains(section)).Scripts(section);

    private static string Script(string section, string command) =>
        Scripts(section).Last(script => script.Contains(command, StringComparison.Ordinal));

    private async Task OnNodesAsync(string script) =>
        await Task.WhenAll(Enumerable.Range(1, 3).Select(host => machines[host].RunAsync(script)));
}
