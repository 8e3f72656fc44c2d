using System.Net;
using System.Net.Http.Json;
using System.Text;
using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Integration.Programs;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Token permissions on existing jobs and schedules, and token expiry and revocation.</summary>
public sealed class TokenTests(AuthCluster cluster) : IClassFixture<AuthCluster>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_submitter_can_read_and_cancel_only_its_own_jobs()
    {
        using var own = cluster.Connect(await cluster.TokenAsync("own", V1.Role.Submit));
        using var other = cluster.Connect(await cluster.TokenAsync("other", V1.Role.Submit));
        await own.SubmitAsync(new JobRequest { Id = "mine", Type = "t", Payload = "secret"u8.ToArray() }, Stop);

        Assert.Equal("secret"u8.ToArray(), (await own.GetAsync("mine", Stop)).Payload.ToArray());
        Assert.Equal(ErrorReasons.JobNotFound, await ReasonAsync(() => other.GetAsync("mine", Stop)));
        Assert.Equal(
            ErrorReasons.JobNotFound, await ReasonAsync(() => other.CancelAsync("mine", cancellationToken: Stop)));
        Assert.Equal(JobState.Cancelled, (await own.CancelAsync("mine", cancellationToken: Stop)).State);
    }

    [Fact]
    public async Task A_submitter_cannot_see_another_applications_batch()
    {
        using var own = cluster.Connect(await cluster.TokenAsync("own-batch", V1.Role.Submit));
        using var other = cluster.Connect(await cluster.TokenAsync("other-batch", V1.Role.Submit));
        await own.Batches.OpenAsync("letters", cancellationToken: Stop);
        var job = new JobRequest { Id = "a", Batch = "letters", Type = "t" };

        foreach (var rejected in new Func<Task>[]
        {
            () => other.Batches.GetAsync("letters", Stop),
            () => other.Batches.CloseAsync("letters", Stop),
            () => other.Batches.CancelAsync("letters", Stop),
            () => other.SubmitAsync(job, Stop),
        })
        {
            Assert.Equal(ErrorReasons.BatchNotFound, await ReasonAsync(rejected));
        }

        Assert.All(
            await other.TrySubmitManyAsync([job, job with { Id = "b" }], Stop),
            static result => Assert.Equal(ErrorReasons.BatchNotFound, result.Error?.Reason));

        Assert.Equal(
            ErrorReasons.BatchExists,
            await ReasonAsync(() => other.Batches.OpenAsync("letters", cancellationToken: Stop)));
        Assert.Empty(await other.Batches.ListAsync(cancellationToken: Stop));
        await own.SubmitAsync(job, Stop);
        Assert.Equal(1, (await own.Batches.CloseAsync("letters", Stop)).Jobs);
    }

    [Fact]
    public async Task A_reader_cannot_see_or_search_payloads()
    {
        using var writer = cluster.Connect(await cluster.TokenAsync("writer", V1.Role.Submit));
        await writer.SubmitAsync(new JobRequest { Id = "shown", Type = "t", Payload = "secret"u8.ToArray() }, Stop);
        using var reader = cluster.Connect(await cluster.TokenAsync("reader", V1.Role.Read));

        var job = await reader.GetAsync("shown", Stop);

        Assert.Equal("t", job.Type);
        Assert.True(job.Payload.IsEmpty);
        Assert.Equal(ErrorReasons.PermissionDenied, await ReasonAsync(
            () => reader.CountAsync(new JobFilter { Payload = "secr" }, cancellationToken: Stop)));
    }

    [Fact]
    public async Task Metrics_show_only_the_namespaces_that_a_token_may_read()
    {
        foreach (var space in (string[])[AuthCluster.Shop, AuthCluster.Bank])
        {
            using var client = cluster.Connect(cluster.Nodes[0].Token, space);
            await client.SubmitAsync(new JobRequest { Type = "t", Queue = $"measured-in-{space}" }, Stop);
        }

        var leader = await cluster.Nodes.LeaderAsync();
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{leader.Address}/metrics")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { Authorization = new("Bearer", await cluster.TokenAsync("collector", V1.Role.Read)) },
        };
        using var answer = await http.SendAsync(request, Stop);
        var text = await answer.Content.ReadAsStringAsync(Stop);

        Assert.Contains("queue=\"measured-in-shop\"", text, StringComparison.Ordinal);
        Assert.DoesNotContain("measured-in-bank", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Calls_without_a_valid_token_are_not_counted_under_their_method()
    {
        const string Calls = "rpc_server_call_duration_seconds_count";
        using var anonymous = cluster.Connect(token: null, node: cluster.Nodes[0]);
        await Assert.ThrowsAsync<SchedException>(() => anonymous.GetAsync("any", Stop));

        Metrics.Scrape scrape = null!;
        await Eventually.HoldsAsync(
            async () => (scrape = await Metrics.Scrape.OfAsync(cluster.Pages[0].Authority))
                .Values(Calls, "_OTHER", "UNAUTHENTICATED") is [_],
            "the call is counted");
        Assert.Empty(scrape.Values(Calls, "sched.v1.JobService/GetJob", "UNAUTHENTICATED"));
    }

    // Workers recognize a command job by its content type, regardless of its job type.
    [Theory]
    [InlineData("command", "")]
    [InlineData("mail", "application/vnd.sched.command+json")]
    [InlineData("report", "application/vnd.sched.kubernetes-job+json")]
    public async Task The_operate_role_cannot_run_a_command_job(string type, string contentType)
    {
        var (id, later) = ($"of-{type}", $"later-{type}");
        var command = new JobRequest { Type = type, ContentType = contentType };
        using var admin = cluster.Admin.InNamespace(AuthCluster.Shop);
        await admin.SubmitAsync(new JobRequest { Id = id, Type = type, ContentType = contentType }, Stop);
        await admin.SubmitAsync(new JobRequest { Id = later, Type = "t", OnSuccess = command }, Stop);
        await admin.Schedules.PutAsync(
            new ScheduleRequest
            {
                Name = id,
                Times = new ScheduleTimes { Cron = ["0 0 1 1 *"] },
                Job = new JobRequest { Type = type, ContentType = contentType },
            },
            Stop);
        await admin.Schedules.PauseAsync(id, cancellationToken: Stop);
        using var operating = cluster.Connect(await cluster.TokenAsync($"operating-{type}", V1.Role.Operate));

        foreach (var rejected in new Func<Task>[]
        {
            () => operating.SubmitAsync(new JobRequest { Type = type, ContentType = contentType }, Stop),
            () => operating.SubmitAsync(new JobRequest { Type = "t", OnSuccess = command }, Stop),
            () => operating.SubmitAsync(new JobRequest { Type = "t", OnDead = command }, Stop),
            () => operating.MoveAsync(id, "trusting", cancellationToken: Stop),
            () => operating.RescheduleAsync(id, TimeSpan.Zero, cancellationToken: Stop),
            () => operating.RescheduleAsync(later, TimeSpan.Zero, cancellationToken: Stop),
            () => operating.Schedules.ResumeAsync(id, cancellationToken: Stop),
            () => operating.Schedules.TriggerAsync(id, cancellationToken: Stop),
        })
        {
            Assert.Equal(ErrorReasons.PermissionDenied, await ReasonAsync(rejected));
        }

        Assert.Equal(JobState.Cancelled, (await operating.CancelAsync(id, cancellationToken: Stop)).State);
    }

    [Fact]
    public async Task An_application_changes_only_the_schedules_of_its_own_set()
    {
        using var shop = cluster.Connect(await cluster.TokenAsync("shop-web", V1.Role.App));
        using var other = cluster.Connect(await cluster.TokenAsync("other-web", V1.Role.App));
        Assert.True((await ClaimAsync(shop, "1")).IsOwner);
        var schedule = new ScheduleRequest
        {
            Name = "nightly",
            Times = new ScheduleTimes { Cron = ["0 3 * * *"] },
            Job = new JobRequest { Type = "report" },
            Set = "Shop",
        };
        await shop.Schedules.PutAsync(schedule, Stop);

        Assert.Equal("nightly", (await shop.Schedules.GetAsync("nightly", Stop)).Request.Name);
        foreach (var (reason, rejected) in new (string, Func<Task>)[]
        {
            (ErrorReasons.ScheduleNotFound, () => other.Schedules.GetAsync("nightly", Stop)),
            (ErrorReasons.ScheduleNotFound, () => other.Schedules.PauseAsync("nightly", cancellationToken: Stop)),
            (ErrorReasons.ScheduleNotFound, () => other.Schedules.PutAsync(schedule, Stop)),
            (ErrorReasons.PermissionDenied, async () => await ClaimAsync(other, "2")),
        })
        {
            Assert.Equal(reason, await ReasonAsync(rejected));
        }

        Assert.Empty(await other.Schedules.ListAsync(cancellationToken: Stop).ToListAsync(Stop));
    }

    [Fact]
    public async Task An_application_can_put_user_defined_schedules()
    {
        using var shop = cluster.Connect(await cluster.TokenAsync("settings-web", V1.Role.App));
        using var other = cluster.Connect(await cluster.TokenAsync("other-web", V1.Role.App));
        var chosen = new ScheduleRequest
        {
            Name = "chosen",
            Times = new ScheduleTimes { Cron = ["0 3 * * *"] },
            Job = new JobRequest { Type = "report" },
        };
        await shop.Schedules.PutAsync(chosen, Stop);
        await shop.Schedules.PutAsync(chosen with { Times = new ScheduleTimes { Cron = ["0 4 * * *"] } }, Stop);

        Assert.Equal("chosen", (await shop.Schedules.ListAsync(cancellationToken: Stop).SingleAsync(Stop)).Name);
        Assert.Equal(ErrorReasons.ScheduleNotFound, await ReasonAsync(() => other.Schedules.PutAsync(chosen, Stop)));
        await shop.Schedules.DeleteAsync("chosen", cancellationToken: Stop);
    }

    [Fact]
    public async Task An_application_can_set_a_queue_policy_that_nobody_else_owns()
    {
        using var shop = cluster.Connect(await cluster.TokenAsync("rules-web", V1.Role.App));
        Assert.Null(await DeclareQueueAsync(shop, "Rules", "scans"));
        var queue = (await shop.Admin.ListQueuesAsync(Stop)).Single(static each => each.Name == "scans");
        Assert.Equal((1, QueueOrdering.Block), (queue.DeclaredLimits!.MaxConcurrency ?? 0, queue.Ordering));
        Assert.Equal(
            ErrorReasons.PermissionDenied, await ReasonAsync(() => shop.Admin.PutQueueAsync("scans", null, Stop)));

        using var operating = cluster.Connect(await cluster.TokenAsync("operator", V1.Role.Operate));
        await operating.Admin.PutQueueAsync("scans", new() { Limits = new() { MaxConcurrency = 1 } }, Stop);
        Assert.Equal(ErrorReasons.PermissionDenied, await DeclareQueueAsync(shop, "Rules", "scans"));

        Assert.Null(await DeclareQueueAsync(operating, "Rules", "filed", build: ""));
        Assert.Equal(ErrorReasons.PermissionDenied, await DeclareQueueAsync(shop, "Rules", "filed"));
        Assert.Equal(ErrorReasons.PermissionDenied, await DeclareQueueAsync(shop, "Rules", "filed", build: ""));
        Assert.Null(await DeclareQueueAsync(shop, "Rules", "own-file", build: ""));
    }

    [Fact]
    public async Task A_submitter_creates_an_ordered_queue_but_changes_no_existing_queue()
    {
        using var web = cluster.Connect(await cluster.TokenAsync("ordering-web", V1.Role.Submit));
        using var operating = cluster.Connect(await cluster.TokenAsync("ordering-operator", V1.Role.Operate));
        await operating.Admin.PutQueueAsync("existing", null, Stop);
        var queues = new V1.QueueService.QueueServiceClient(web.Invoker);
        async Task<V1.Ordering> DeclareAsync(string name)
        {
            var queue = new V1.OrderedQueue { Name = name, Ordering = V1.Ordering.Block };
            await queues.DeclareQueueOrderingAsync(new() { Namespace = AuthCluster.Shop, Queues = { queue } });
            return (await queues.GetQueueOrderingAsync(new() { Namespace = AuthCluster.Shop, Name = name })).Ordering;
        }

        Assert.Equal(V1.Ordering.Block, await DeclareAsync("missing"));
        Assert.Equal(V1.Ordering.None, await DeclareAsync("existing"));
    }

    [Fact]
    public async Task A_worker_creates_only_the_ordered_queues_that_it_may_poll()
    {
        var grant = new V1.RoleBinding { Role = V1.Role.Work, Namespace = AuthCluster.Shop, Queues = { "polled" } };
        var token = await cluster.Admin.CreateTokenAsync(
            new V1.CreateTokenRequest { Name = "ordering-worker", Grants = { grant } });
        using var worker = cluster.Connect(token.Secret);

        var response = await DeclareOrderingAsync(worker, AuthCluster.Shop, "polled", "not-polled");

        var rejected = Assert.Single(response.RejectedQueues);
        Assert.Equal(("not-polled", ErrorReasons.PermissionDenied), (rejected.Name, rejected.Error.Reason));
    }

    [Theory]
    [InlineData("no-new-queues", false, ErrorReasons.QueueNotFound)]
    [InlineData("one-queue-only", true, ErrorReasons.QuotaExceeded)]
    public async Task Queues_that_cannot_be_created_are_not_proposed(string space, bool createsQueues, string reason)
    {
        var queues = new V1.QueueService.QueueServiceClient(cluster.Admin.Invoker);
        await queues.PutNamespaceAsync(
            new() { Name = space, CreateQueues = createsQueues, Limits = new() { Queues = 1 } },
            cancellationToken: Stop);
        var before = await queues.PutQueueAsync(new() { Namespace = space, Name = "first" }, cancellationToken: Stop);

        var response = await DeclareOrderingAsync(
            cluster.Admin, space, [.. Enumerable.Range(0, 200).Select(static number => $"queue-{number}")]);

        var after = await queues.GetQueueOrderingAsync(
            new() { Namespace = space, Name = "first" }, cancellationToken: Stop);
        Assert.Equal((200, reason), (response.MissingQueues.Count, response.RejectedQueues[0].Error.Reason));
        Assert.InRange(after.Revision - before.Revision, 0, 99);
    }

    [Fact]
    public async Task An_application_declares_limits_only_for_queues_that_it_may_poll()
    {
        var grant = new V1.RoleBinding { Role = V1.Role.App, Namespace = AuthCluster.Shop, Queues = { "mine" } };
        var token = await cluster.Admin.CreateTokenAsync(
            new V1.CreateTokenRequest { Name = "one-queue", Grants = { grant } });
        using var shop = cluster.Connect(token.Secret);

        Assert.Null(await DeclareQueueAsync(shop, "OneQueue", "mine"));
        Assert.Equal(
            ErrorReasons.PermissionDenied,
            await DeclareQueueAsync(shop, "OneQueue", "pay", ordering: V1.Ordering.Unspecified));
    }

    private static async Task<V1.DeclareQueueOrderingResponse> DeclareOrderingAsync(
        SchedClient client, string space, params string[] names) =>
        await new V1.QueueService.QueueServiceClient(client.Invoker).DeclareQueueOrderingAsync(new()
        {
            Namespace = space,
            Queues = { names.Select(static name => new V1.OrderedQueue { Name = name, Ordering = V1.Ordering.Block }) },
        });

    /// <summary>Declares a queue with a limit, and returns the reason for its rejection, if any.</summary>
    private static async Task<string?> DeclareQueueAsync(
        SchedClient client, string set, string name, string build = "1", V1.Ordering ordering = V1.Ordering.Block)
    {
        var queue = new V1.DeclaredQueue { Name = name, Limits = new() { MaxConcurrency = 1 }, Ordering = ordering };
        var response = await new V1.ScheduleService.ScheduleServiceClient(client.Invoker).ApplyScheduleSetAsync(
            new() { Namespace = AuthCluster.Shop, Set = set, Build = build, Queues = { queue } });
        return response.RejectedQueues.SingleOrDefault()?.Error.Reason;
    }

    private static async Task<V1.ApplyScheduleSetResponse> ClaimAsync(
        SchedClient client, string build, string set = "Shop") =>
        await new V1.ScheduleService.ScheduleServiceClient(client.Invoker)
            .ApplyScheduleSetAsync(new() { Namespace = AuthCluster.Shop, Set = set, Build = build });

    [Fact]
    public async Task The_backup_role_is_sufficient_for_a_backup()
    {
        using var client = cluster.Connect(await cluster.TokenAsync("backups", V1.Role.Backup, V1.Role.Work));
        using var backup = new MemoryStream();

        await client.Admin.BackupAsync(backup, Stop);

        Assert.NotEqual(0, backup.Length);
    }

    [Fact]
    public async Task A_worker_gets_jobs_only_from_its_queues()
    {
        var mail = new V1.RoleBinding { Role = V1.Role.Work, Namespace = AuthCluster.Shop, Queues = { "mail" } };
        var (_, secret) = await cluster.Admin.CreateTokenAsync(new() { Name = "mailer", Grants = { mail } });
        var options = new JobWorkerOptions
        {
            Endpoints = [.. cluster.Nodes.Nodes.Select(static node => $"http://{node.Address}")],
            Token = secret,
            Queues = ["mail", "bills"],
        };
        var worker = new JobWorker(options, static (_, _) => ValueTask.FromResult(JobResult.Success()));

        var error = await Assert.ThrowsAsync<SchedException>(() => worker.RunAsync(Stop));

        Assert.Equal((ErrorReasons.PermissionDenied, "bills"), (error.Reason, error.Metadata["queue"]));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_revoked_token_is_rejected_everywhere_within_five_seconds_also_on_open_streams()
    {
        var secret = await cluster.TokenAsync("leaving", V1.Role.App);
        var connected = new TaskCompletionSource();
        var options = new JobWorkerOptions
        {
            Endpoints = [.. cluster.Nodes.Nodes.Select(static node => $"http://{node.Address}")],
            Token = secret,
        };
        var worker = new JobWorker(options, (_, _) =>
        {
            connected.TrySetResult();
            return ValueTask.FromResult(JobResult.Success());
        });
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var running = worker.RunAsync(stop.Token);
        using var client = cluster.Connect(secret);
        await client.SubmitAsync(new JobRequest { Type = "t" }, Stop);
        await await Task.WhenAny(connected.Task, running).WaitAsync(TimeSpan.FromSeconds(30), Stop);

        Assert.Equal(1, await cluster.Admin.RevokeTokensAsync("leaving"));
        var revokedAt = TimeProvider.System.GetTimestamp();
        foreach (var node in cluster.Nodes.Nodes)
        {
            using var caller = cluster.Connect(secret, node: node);
            await Eventually.HoldsAsync(async () => await IsRejectedAsync(caller), $"{node.Name} rejects the token");
        }

        var shop = new V1.ListWorkersRequest { Namespace = AuthCluster.Shop };
        await Eventually.HoldsAsync(
            async () => (await cluster.Admin.Workers().ListWorkersAsync(shop, cancellationToken: Stop))
                .Workers.All(static worker => worker.UnresponsiveSince is not null),
            "the worker's stream has ended");
        Assert.InRange(TimeProvider.System.GetElapsedTime(revokedAt).TotalSeconds, 0, 15);
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    public async Task A_new_token_is_immediately_valid_on_every_node()
    {
        for (var i = 0; i < 10; i++)
        {
            var secret = await cluster.TokenAsync($"new-{i}", V1.Role.Read);
            foreach (var node in cluster.Nodes.Nodes)
            {
                using var client = cluster.Connect(secret, node: node);
                Assert.Equal(
                    $"new-{i}", (await client.Tokens().GetCurrentTokenAsync(new(), cancellationToken: Stop)).Name);
            }
        }
    }

    [Fact]
    public async Task An_expired_token_is_rejected_and_frees_its_slot()
    {
        var made = await cluster.Admin.CreateTokenAsync(new()
        {
            Name = "short",
            Grants = { new V1.RoleBinding { Role = V1.Role.Read, Namespace = AuthCluster.Shop } },
            Lifetime = Duration.FromTimeSpan(TimeSpan.FromSeconds(1)),
        });
        await cluster.Admin.CreateTokenAsync("short", V1.Role.Read, AuthCluster.Shop);
        using var client = cluster.Connect(made.Secret);

        await Eventually.HoldsAsync(() => IsRejectedAsync(client), "the token has expired");

        var rejection = await Assert.ThrowsAsync<SchedException>(
            () => client.Tokens().GetCurrentTokenAsync(new(), cancellationToken: Stop).ResponseAsync);
        MessageAssert.Has(rejection.Message, "short", "schedctl token create");
        Assert.Matches(@"\d{4}-\d\d-\d\d \d\d:\d\dZ", rejection.Message);
        await cluster.Admin.CreateTokenAsync("short", V1.Role.Read, AuthCluster.Shop);
    }

    [Fact]
    public async Task Deleting_a_namespace_deletes_its_tokens()
    {
        await cluster.Admin.PutNamespaceAsync("gone", cancellation: Stop);
        var made = await cluster.Admin.CreateTokenAsync("gone-web", V1.Role.Operate, "gone");

        await V1.LongRunningOperation.FinishAsync(
            () => cluster.Admin.Queues().DeleteNamespaceAsync(new() { Name = "gone" }, cancellationToken: Stop),
            cancellationToken: Stop);

        await cluster.Admin.PutNamespaceAsync("gone", cancellation: Stop);
        using var client = cluster.Connect(made.Secret, "gone");
        await Eventually.HoldsAsync(() => IsRejectedAsync(client), "the token is rejected");
    }

    [Fact]
    public async Task A_new_namespace_has_neither_the_channels_nor_the_audit_events_of_a_deleted_one()
    {
        var (admin, alerts) = (cluster.Admin, cluster.Admin.Alerts());
        await admin.PutNamespaceAsync("reused", cancellation: Stop);
        await admin.Queues().PutQueueAsync(new() { Namespace = "reused", Name = "secret" }, cancellationToken: Stop);
        foreach (var (name, namespaces) in new (string, string[])[] { ("own", ["reused"]), ("both", ["reused", "x"]) })
        {
            V1.NotificationChannel channel =
                new() { Name = $"reused-{name}", Webhook = "https://example.invalid/", Namespaces = { namespaces } };
            await alerts.PutNotificationChannelAsync(new() { Channel = channel }, cancellationToken: Stop);
        }

        await admin.Queues().DeleteNamespaceAsync(new() { Name = "reused" }, cancellationToken: Stop);
        await admin.PutNamespaceAsync("reused", cancellation: Stop);

        var channels = (await alerts.ListNotificationChannelsAsync(new(), cancellationToken: Stop)).Channels;
        await alerts.DeleteNotificationChannelAsync(new() { Name = "reused-both" }, cancellationToken: Stop);
        var left = Assert.Single(channels, static each => each.Name.StartsWith("reused", StringComparison.Ordinal));
        Assert.Equal(("reused-both", "x"), (left.Name, Assert.Single(left.Namespaces)));
        var own = await admin.Cluster().ListAuditAsync(new() { Namespace = "reused" }, cancellationToken: Stop);
        Assert.Equal(["CreateNamespace"], own.Events.Select(static it => $"{it.Action}"));
        var all = await admin.Cluster().ListAuditAsync(new(), cancellationToken: Stop);
        Assert.Equal("reused (deleted)", all.Events.Single(static it => it.Names.Contains("secret")).Namespace);
    }

    [Fact]
    public async Task Secrets_are_not_stored_on_disk_and_payloads_are_not_logged()
    {
        var secret = await cluster.TokenAsync("hidden", V1.Role.Submit);
        using var client = cluster.Connect(secret);
        await client.SubmitAsync(new JobRequest { Type = "t", Payload = "kangaroo-41"u8.ToArray() }, Stop);
        await cluster.SettledAsync();

        var (isPayloadFound, bytes) = (false, Encoding.ASCII.GetBytes(secret));
        foreach (var node in cluster.Nodes.Nodes)
        {
            Assert.False(node.Process.HasPrinted(secret) || node.Process.HasPrinted("kangaroo-41"));
            foreach (var file in Directory.GetFiles(node.Directory, "*", SearchOption.AllDirectories)
                .Where(static file => Path.GetFileName(file) is not ("lock" or "admin.sock")))
            {
                var content = await ReadAsync(file);
                Assert.True(content.AsSpan().IndexOf(bytes) < 0, $"{file} contains a token.");
                isPayloadFound |= content.AsSpan().IndexOf("kangaroo-41"u8) >= 0;
            }
        }

        // Sanity check: scanning the node's files finds the job payload, so the scan would also have found a stored
        // secret.
        Assert.True(isPayloadFound);
    }

    [Fact]
    public void All_files_of_a_node_are_readable_by_its_owner_only()
    {
        const UnixFileMode Others = (UnixFileMode)0b111_111;
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file modes.");
        var directory = new DirectoryInfo(cluster.Nodes[0].Directory);

        Assert.All(
            directory.GetFileSystemInfos("*", SearchOption.AllDirectories).Append(directory),
            static each => Assert.Equal(UnixFileMode.None, each.UnixFileMode & Others));
    }

    [Fact]
    public async Task Many_logins_all_succeed_and_produce_one_audit_event()
    {
        await cluster.TokenAsync("made-before", V1.Role.Read);
        using var client = cluster.Connect(await cluster.TokenAsync("restless", V1.Role.Read));

        await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => client.CreateLoginAsync()));

        var answer = await cluster.Admin.Cluster().ListAuditAsync(new() { PageSize = 1_000 }, cancellationToken: Stop);
        Assert.Single(answer.Events, static change => change.Action == V1.AuditAction.LogIn
            && change.Names.Contains("restless"));
        Assert.Contains(answer.Events, static change => change.Names.Contains("made-before"));
    }

    [Fact]
    public async Task Revoking_a_login_reports_the_tokens_it_created()
    {
        using var anna = cluster.Connect(await cluster.TokenAsync("anna", V1.Role.Admin));
        var login = await anna.CreateLoginAsync();
        using var browser = cluster.Connect(login.Secret);

        var made = await browser.CreateTokenAsync("made-by-login", V1.Role.Read, AuthCluster.Shop);

        Assert.Equal(["anna"], made.Token.DerivedFrom);
        var revoked = await cluster.Admin.Tokens().RevokeTokensAsync(
            new() { Name = "anna", Id = login.Token.Id }, cancellationToken: Stop);
        Assert.Equal("made-by-login", Assert.Single(revoked.DerivedTokens).Name);
    }

    [Fact]
    public async Task Backups_and_rejected_tokens_are_in_the_cluster_audit_log()
    {
        var leader = await cluster.Nodes.LeaderAsync();
        var follower = cluster.Nodes.Nodes.First(node => node != leader);
        using var guessing = cluster.Connect($"sched_{new string('A', 43)}", node: follower);
        using var copying = cluster.Connect(await cluster.TokenAsync("copies", V1.Role.Backup), node: follower);

        await Assert.ThrowsAsync<SchedException>(
            () => guessing.Tokens().GetCurrentTokenAsync(new(), cancellationToken: Stop).ResponseAsync);
        await copying.Admin.BackupAsync(Stream.Null, Stop);

        await Eventually.HoldsAsync(
            async () =>
            {
                var audit = await cluster.Admin.Cluster().ListAuditAsync(
                    new() { PageSize = 1_000 }, cancellationToken: Stop);
                return audit.Events.Any(static change => change.Action == V1.AuditAction.AuthFailed)
                    && audit.Events.Any(static change => change.Action == V1.AuditAction.CreateBackup
                        && change.By.StartsWith("copies (", StringComparison.Ordinal));
            },
            "both are there");
    }

    [Fact]
    public async Task The_audit_log_records_who_created_a_token()
    {
        await cluster.TokenAsync("noted", V1.Role.Read);

        var answer = await cluster.Admin.Cluster().ListAuditAsync(new() { PageSize = 1_000 }, cancellationToken: Stop);

        var created = Assert.Single(answer.Events, static change => change.Names.Contains("noted"));
        Assert.Equal(V1.AuditAction.CreateToken, created.Action);
        Assert.StartsWith("test (", created.By, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_Sched_Hosting_application_needs_only_the_app_role()
    {
        var secret = await cluster.TokenAsync("shop-program", V1.Role.App);
        using var shop = ShopProgram.Start(
            ["--Sched:Endpoints", $"http://{cluster.Nodes[0].Address}"], ("Sched__Token", secret));
        using var client =
            new HttpClient { BaseAddress = new Uri(await shop.WaitForOutputAfterAsync("Now listening on: ")) };

        using var answer = await client.PostAsJsonAsync("/orders", new { order = 7, mail = "anna@example.org" }, Stop);

        Assert.True(answer.IsSuccessStatusCode, shop.Text);
        await shop.WaitForOutputAsync("To anna@example.org: Thank you for order 7.");
        using var admin = cluster.Admin.InNamespace(AuthCluster.Shop);
        await Eventually.HoldsAsync(
            async () => await admin.Schedules.ListAsync(cancellationToken: Stop)
                .AnyAsync(static schedule => schedule.Name == "nightly-report", Stop),
            "the program has put its schedule");
        Assert.DoesNotContain(cluster.Nodes.Nodes, node => node.Process.HasPrinted(secret));
    }

    private static async Task<string> ReasonAsync(Func<Task> rejected) =>
        (await Assert.ThrowsAsync<SchedException>(rejected)).Reason;

    private static async Task<bool> IsRejectedAsync(SchedClient client)
    {
        try
        {
            await client.Tokens().GetCurrentTokenAsync(new(), cancellationToken: Stop);
            return false;
        }
        catch (SchedException e)
        {
            return e.Reason == ErrorReasons.TokenInvalid;
        }
    }

    // Opens the file in shared mode, because the node also has it open.
    private static async Task<byte[]> ReadAsync(string path)
    {
        const FileShare All = FileShare.ReadWrite | FileShare.Delete;
        await using var file = new FileStream(path, FileMode.Open, FileAccess.Read, All);
        var content = new byte[file.Length];
        await file.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, Stop);
        return content;
    }
}
