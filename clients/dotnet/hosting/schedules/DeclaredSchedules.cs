using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sched.Sdk;
using Sched.V1;
using ScheduleChangeKind = Sched.Sdk.ScheduleChangeKind;
using SchedulePolicy = Sched.Sdk.SchedulePolicy;
using ScheduleState = Sched.Sdk.ScheduleState;

namespace Sched.Hosting;

/// <summary>
/// Keeps the cluster's schedules in sync with those declared in code, which form the application's schedule set. During
/// a deployment, builds with different declarations may run simultaneously. Each build claims the set, and only the
/// newest running build owns it and applies its schedules. A schedule that an operator deletes is not recreated until
/// its declaration changes.
/// </summary>
internal sealed partial class DeclaredSchedules(
    JobCatalog catalog,
    SchedOptions settings,
    SchedClient client,
    IServiceScopeFactory scopes,
    IHostEnvironment application,
    ILogger<DeclaredSchedules> logger)
{
    /// <summary>Marks schedules that were paused because the application no longer declares them.</summary>
    private const string UndeclaredLabel = "sched/undeclared";

    // How often the schedule set's owner renews its claim, which expires after ten minutes. Other builds retry more
    // often, so that they take over soon after the owner shuts down.
    private static readonly TimeSpan ClaimInterval = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan PauseAfterChange = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan GoodbyeTimeout = TimeSpan.FromSeconds(2);

    // The number of consecutive passes without a change after which reconciling stops. One pass is not enough, because
    // an older build may still apply its schedules just after this build takes over.
    private const int QuietLooks = 3;

    private readonly ScheduleClient _schedules = client.Schedules;
    private readonly long _process = Random.Shared.NextInt64();
    private readonly HashSet<string> _named = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _limited = new();

    // The ID of this build. In development, every start gets a new ID, so that the process counts as the newest build
    // and takes over the schedule set even if the code was reverted.
    private readonly string _build = application.IsDevelopment() ? Guid.NewGuid().ToString("N") : BuildOf(catalog);

    /// <summary>
    /// Completes when the declared queue limits are applied, or when another build turns out to own the schedule set.
    /// </summary>
    public Task QueuesAreLimited =>
        settings.Queues.Values.Any(static queue => queue.HasLimits) ? _limited.Task : Task.CompletedTask;

    private string Set => settings.Name ?? application.ApplicationName;

    /// <summary>
    /// Renews this build's claim on the schedule set while the application runs, and applies the declared schedules
    /// whenever this build owns the set.
    /// </summary>
    public async Task KeepAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        var (decided, quiet) = (true, 0);
        try
        {
            while (true)
            {
                var claim = await ClaimAsync(NewClaim(), cancellationToken);
                if (decided && !claim.IsOwner)
                {
                    Log.NewerBuild(logger, Set);
                }

                var applied = new AppliedSchedules(claim.State, _build);
                decided = claim.IsOwner;
                quiet = decided && applied.AreOfThisBuild ? quiet : 0;
                if (!decided)
                {
                    _limited.TrySetResult();
                }
                else if (quiet < QuietLooks)
                {
                    quiet = await PutAsync(applied, cancellationToken) ? 0 : quiet + 1;
                }

                await Task.Delay(quiet < QuietLooks - 1 ? PauseAfterChange : ClaimInterval, time, cancellationToken);
            }
        }
        catch (SchedException error) when (!error.IsTransient)
        {
            // Let the worker start: the API token may be allowed to run jobs but not to manage schedules. The caller
            // logs the error.
            _limited.TrySetResult();
            throw;
        }
        finally
        {
            await UnregisterAsync();
        }
    }

    private ClaimScheduleSetRequest NewClaim() => new()
    {
        Namespace = client.Namespace,
        Set = Set,
        Build = _build,
        Process = _process,
    };

    private async Task<ClaimScheduleSetResponse> ClaimAsync(
        ClaimScheduleSetRequest claim, CancellationToken cancellationToken) =>
        await new ScheduleService.ScheduleServiceClient(client.Invoker)
            .ClaimScheduleSetAsync(claim, cancellationToken: cancellationToken);

    /// <summary>
    /// Releases this process's claim on the schedule set. If this was the build's last process, any older build that is
    /// still running can take over the set.
    /// </summary>
    private async Task UnregisterAsync()
    {
        var goodbye = NewClaim();
        goodbye.Stopping = true;
        using var limit = new CancellationTokenSource(GoodbyeTimeout);
        try
        {
            await ClaimAsync(goodbye, limit.Token);
        }
        catch (Exception error) when (error is SchedException or OperationCanceledException)
        {
            // Ignore the failure, because the claim expires after ten minutes anyway.
        }
    }

    /// <summary>
    /// Updates the cluster's schedules to match this build's declarations. A schedule that the cluster rejects is
    /// logged and does not block the others.
    /// </summary>
    /// <returns>Whether anything had to be changed.</returns>
    private async Task<bool> PutAsync(AppliedSchedules put, CancellationToken cancellationToken)
    {
        await PutQueuesAsync(cancellationToken);
        _limited.TrySetResult();
        using var scope = scopes.CreateScope();
        var declared = catalog.Entries.Where(static entry => entry.Times is not null)
            .Select(entry => Read(entry, scope.ServiceProvider))
            .ToDictionary(static schedule => schedule.Name, StringComparer.Ordinal);
        var known = new Dictionary<string, ScheduleInfo>(StringComparer.Ordinal);
        var label = new Dictionary<string, string> { [ScheduleRequest.SetLabel] = Set };
        await foreach (var schedule in _schedules.ListAsync(label, cancellationToken: cancellationToken))
        {
            known.Add(schedule.Name, schedule);
        }

        var hasChanged = await PauseAsync(
            [.. known.Values.Where(there => !declared.ContainsKey(there.Name))], cancellationToken);
        foreach (var name in known.Keys.Where(declared.ContainsKey))
        {
            if (await IsSkippedAsync(known[name], cancellationToken))
            {
                await _schedules.ResumeAsync(name, cancellationToken: cancellationToken);
            }
        }

        var deleted = new List<ScheduleRequest>();
        foreach (var missing in declared.Values.Where(each => !known.ContainsKey(each.Name)).ToArray())
        {
            var wasPut = put.ContainsName(missing.Name)
                ? put.Contains(missing)
                : await HasDeleteInHistoryAsync(missing, cancellationToken);
            if (wasPut && await IsDeletedAsync(missing.Name, cancellationToken))
            {
                declared.Remove(missing.Name);
                deleted.Add(missing);
            }
        }

        ScheduleRequest[] requests =
        [
            .. declared.Values.Select(schedule => schedule with
            {
                Etag = known.TryGetValue(schedule.Name, out var there) ? there.Etag : ScheduleRequest.NoEtag,
            }),
        ];
        var results = await _schedules.PutManyAsync(requests, cancellationToken: cancellationToken);
        foreach (var result in results)
        {
            hasChanged |= !result.IsUnchanged;
            if (result.Error is { } error)
            {
                await SettleAsync(declared[result.Name], error, cancellationToken);
            }
        }

        var accepted = results.Where(static result => result.Error is null).Select(result => declared[result.Name]);
        if (put.Add(accepted.Concat(deleted)))
        {
            var claim = NewClaim();
            claim.State.Add(put.Marks);
            await ClaimAsync(claim, cancellationToken);
        }

        return hasChanged;
    }

    /// <summary>
    /// Checks the change history for whether this schedule was deleted from this set, and whether its times are
    /// unchanged since. This is a fallback for a missing AppliedSchedules entry, which is saved in a separate request
    /// that may have failed or still be pending. The job template is not compared, because the server adds defaults to
    /// it.
    /// </summary>
    private async Task<bool> HasDeleteInHistoryAsync(ScheduleRequest schedule, CancellationToken cancellationToken)
    {
        try
        {
            await using var changes = _schedules.ListChangesAsync(schedule.Name, cancellationToken)
                .GetAsyncEnumerator(cancellationToken);
            return await changes.MoveNextAsync()
                && changes.Current is { Kind: ScheduleChangeKind.Delete, Before: { } before }
                && before.Labels?.GetValueOrDefault(ScheduleRequest.SetLabel) == Set
                && before.Times == schedule.Times;
        }
        catch (SchedException error) when (error.Reason is ErrorReasons.ScheduleNotFound
            or ErrorReasons.PermissionDenied)
        {
            return false;
        }
    }

    private async Task<bool> IsDeletedAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            // The schedule may have moved to another set instead of being deleted.
            await _schedules.GetAsync(name, cancellationToken);
            return false;
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.ScheduleNotFound)
        {
            if (_named.Add(name))
            {
                Log.Deleted(logger, name);
            }

            return true;
        }
    }

    /// <summary>Applies the declared queue limits, unless an operator or another application has set them.</summary>
    private async Task PutQueuesAsync(CancellationToken cancellationToken)
    {
        foreach (var (name, options) in settings.Queues)
        {
            try
            {
                await client.Admin.DeclareQueueLimitsAsync(name, options.Limits, Set, cancellationToken);
            }
            catch (SchedException error) when (
                error.Reason is ErrorReasons.PermissionDenied or ErrorReasons.QueueNotFound)
            {
                if (options.HasLimits && _named.Add($"queue {name}"))
                {
                    Log.OtherRules(logger, error.Message);
                }
            }
        }
    }

    /// <summary>Pauses rather than deletes undeclared schedules, because they may still be needed.</summary>
    private async Task<bool> PauseAsync(ScheduleInfo[] leftOut, CancellationToken cancellationToken)
    {
        var active = Array.FindAll(leftOut, static schedule => schedule.State == ScheduleState.Active);
        foreach (var schedule in active)
        {
            // Set the label first. Otherwise a crash between the two steps would make the schedule look manually
            // paused.
            await _schedules.UpdateAsync(schedule.Name, old => old with
            {
                Labels = new Dictionary<string, string>(old.Labels ?? new Dictionary<string, string>())
                {
                    [UndeclaredLabel] = _build,
                },
            }, cancellationToken);
            await _schedules.PauseAsync(
                schedule.Name, "The application no longer has this schedule.", cancellationToken);
            Log.LeftOut(logger, schedule.Name, Set);
        }

        return active.Length > 0;
    }

    /// <summary>
    /// Handles an error from creating or updating a schedule. If the name is taken by a schedule that is not in any
    /// set, such as a manually created one, the application adopts that schedule.
    /// </summary>
    private async Task SettleAsync(ScheduleRequest schedule, SchedException error, CancellationToken cancellationToken)
    {
        if (error.Reason != ErrorReasons.EtagMismatch)
        {
            Log.Rejected(logger, schedule.Name, error.Message);
            return;
        }

        var there = (await _schedules.GetAsync(schedule.Name, cancellationToken)).Request;
        if (there.Labels?.GetValueOrDefault(ScheduleRequest.SetLabel) is not { } set)
        {
            await _schedules.PutAsync(schedule with { Etag = there.Etag }, cancellationToken);
        }
        else if (set != Set)
        {
            Log.Rejected(logger, schedule.Name, $"it belongs to '{set}'. Give the job another name: [Job(\"NAME\")].");
        }
    }

    private ScheduleRequest Read(JobEntry entry, IServiceProvider services) => new()
    {
        Name = entry.Kind.Type,
        Times = entry.Times!,
        Job = settings.Change(null, entry.Kind.NewJob(settings.Queue), services),
        Policy = new SchedulePolicy { LateAfter = entry.LateAfter },
        Labels = new Dictionary<string, string> { [ScheduleRequest.SetLabel] = Set },
    };

    // Whether the application itself paused the schedule because it no longer declared it. Manually paused schedules
    // must stay paused.
    private async Task<bool> IsSkippedAsync(ScheduleInfo schedule, CancellationToken cancellationToken)
    {
        if (schedule.State != ScheduleState.Paused || schedule.Request.Labels?.ContainsKey(UndeclaredLabel) != true)
        {
            return false;
        }

        // The application pauses a schedule right after updating its label, so the last two changes must be a put
        // followed by a pause. Any other history means that the pause was manual.
        var changes = new List<ScheduleChangeKind>();
        await foreach (var change in _schedules.ListChangesAsync(schedule.Name, cancellationToken))
        {
            changes.Add(change.Kind);
            if (changes.Count == 2)
            {
                break;
            }
        }

        return changes is [ScheduleChangeKind.Pause, ScheduleChangeKind.Put];
    }

    // Hashes the module version IDs of the entry and handler assemblies into a build ID. Schedule names are included,
    // because the same binaries can be deployed with different schedules.
    private static string BuildOf(JobCatalog catalog)
    {
        var schedules = catalog.Entries.Where(static entry => entry.Times is not null)
            .Select(static entry => entry.Kind.Type).Order(StringComparer.Ordinal);
        var ids = catalog.Entries.Select(static entry => entry.Handler.Module)
            .Append(Assembly.GetEntryAssembly()?.ManifestModule)
            .Select(static module => module?.ModuleVersionId ?? Guid.Empty)
            .Distinct().Order()
            .SelectMany(static id => id.ToByteArray())
            .Concat(Encoding.UTF8.GetBytes(string.Join('\n', schedules)));
        return Convert.ToHexStringLower(SHA256.HashData([.. ids]).AsSpan(0, 8));
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "The schedule '{Name}' was rejected and does not run as declared: {Why}")]
        public static partial void Rejected(ILogger logger, string name, string why);

        [LoggerMessage(2, LogLevel.Warning,
            "The schedule '{Name}' is paused, because '{Set}' no longer declares it. If it is not needed, "
            + "delete it: schedctl schedule delete {Name}. If another application with the same name declares it, "
            + "give that application a different Sched:Name.")]
        public static partial void LeftOut(ILogger logger, string name, string set);

        [LoggerMessage(3, LogLevel.Information,
            "A newer build of '{Set}' was running in the last ten minutes. Its schedules apply until it stops.")]
        public static partial void NewerBuild(ILogger logger, string set);

        [LoggerMessage(4, LogLevel.Information,
            "The schedule '{Name}' was deleted, and stays deleted until its declaration changes. To "
            + "restore it: schedctl schedule undo.")]
        public static partial void Deleted(ILogger logger, string name);

        [LoggerMessage(5, LogLevel.Information, "{Why}")]
        public static partial void OtherRules(ILogger logger, string why);
    }
}
