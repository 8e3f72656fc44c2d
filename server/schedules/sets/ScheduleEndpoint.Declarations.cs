using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using ScheduleChange = Sched.Engine.ScheduleChange;
using ScheduleChangeKind = Sched.Engine.ScheduleChangeKind;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Makes the schedules of a set match the declarations of an ApplyScheduleSet request.</summary>
internal sealed partial class ScheduleEndpoint
{
    private const string UndeclaredPauseNote = "The application no longer has this schedule.";

    /// <summary>Creates, updates and resumes the declared schedules. Returns one result per declaration.</summary>
    private async Task<AppliedSchedule[]> PutDeclaredSchedulesAsync(
        ApplyScheduleSetRequest request, AppliedDeclarations applied, bool isRetry, ServerCallContext context)
    {
        var caller = Caller.FromContext(context);
        var puts = new PutSchedulesRequest { Namespace = request.Namespace, ValidateOnly = request.ValidateOnly };
        var results = new AppliedSchedule[request.Schedules.Count];
        var rejections = new ApiError?[results.Length];
        var pausedBySet = new List<AppliedSchedule>();
        foreach (var (i, declared) in request.Schedules.Index())
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            var stored = await FindStoredScheduleAsync(caller, request.Namespace, declared.Name);
            puts.Schedules.Add(ScheduleSetRules.ToPutSchedule(request, declared, stored));
            rejections[i] = ScheduleSetRules.FindConflict(request, declared, stored);
            results[i] = new AppliedSchedule
            {
                Name = declared.Name,
                WasPaused = stored?.State == ScheduleState.Paused,
            };
            if (request.Build.Length > 0 && await WasDeletedSinceAppliedAsync(request, caller, declared, applied))
            {
                results[i].Outcome = ApplyOutcome.StaysDeleted;
            }
            else if (request.Build.Length > 0 && stored is { IsPausedBySet: true })
            {
                pausedBySet.Add(results[i]);
            }
            else if (isRetry && stored?.Set == request.Set && applied.Contains(declared))
            {
                results[i].Outcome = ApplyOutcome.Unchanged;
            }

            // Any error makes the put skip a schedule that already has its outcome.
            if (results[i].Outcome != ApplyOutcome.Unspecified)
            {
                rejections[i] = ApiErrors.FromResultCode(ResultCode.ScheduleNotFound, declared.Name);
            }
        }

        if (results.Length > 0)
        {
            var response = await SaveSchedulesAsync(puts, context, rejections: rejections, build: request.Build);
            foreach (var (result, put) in results.Zip(response.Results)
                .Where(static pair => pair.First.Outcome == ApplyOutcome.Unspecified))
            {
                ScheduleSetRules.RecordStepResult(result, put, ScheduleSetRules.ToApplyOutcome(put));
            }
        }

        // Resume after the put, so that no run starts with the old definition.
        var accepted = pausedBySet.Where(static result => result.Error is null);
        await ChangeSetSchedulesAsync(request, accepted, ScheduleChange.ResumeDeclared, ApplyOutcome.Resumed, context);
        return results;
    }

    /// <summary>
    /// Pauses or prunes the set's undeclared schedules. A build never deletes them, because a rollback needs them.
    /// </summary>
    /// <param name="mayPrune">False if a rejected schedule might be the replacement for an undeclared schedule.</param>
    private async Task<List<AppliedSchedule>> PauseOrPruneUndeclaredAsync(
        ApplyScheduleSetRequest request, IEnumerable<string> candidates, bool mayPrune, ServerCallContext context)
    {
        var results = new List<AppliedSchedule>();
        var active = new List<AppliedSchedule>();
        var declared = request.Schedules.Select(static schedule => schedule.Name).Concat(request.Keep);
        foreach (var name in candidates.Except(declared))
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            if (await FindStoredScheduleAsync(Caller.FromContext(context), request.Namespace, name)
                is not { IsBackfill: false } stored
                || stored.Set != request.Set)
            {
                continue;
            }

            results.Add(new AppliedSchedule
            {
                Name = name,
                Outcome = ApplyOutcome.Undeclared,
                WasPaused = stored.State == ScheduleState.Paused,
            });
            if (stored.State == ScheduleState.Active)
            {
                active.Add(results[^1]);
            }
        }

        if (request.Build.Length > 0)
        {
            await ChangeSetSchedulesAsync(
                request, active, ScheduleChange.PauseUndeclared, ApplyOutcome.Paused, context);
        }
        else if (mayPrune)
        {
            var pruned = results.IntersectBy(request.Prune, static result => result.Name);
            await ChangeSetSchedulesAsync(request, pruned, ScheduleChange.Delete, ApplyOutcome.Pruned, context);
        }

        // These schedules have left the set since they were read.
        results.RemoveAll(
            static result => result.Error?.Reason == ApiErrors.GetReasonName(ErrorReason.ScheduleNotFound));
        return results;
    }

    /// <summary>Pauses, resumes or deletes schedules, unless the request is a dry run. Updates their results.</summary>
    private async Task ChangeSetSchedulesAsync(
        ApplyScheduleSetRequest request, IEnumerable<AppliedSchedule> results, ScheduleChange change,
        ApplyOutcome outcome, ServerCallContext context)
    {
        foreach (var chunk in results.Chunk(Limits.MaxJobsPerSubmit))
        {
            if (request.ValidateOnly)
            {
                Array.ForEach(chunk, result => result.Outcome = outcome);
                continue;
            }

            var changes = new ChangeSchedulesRequest
            {
                Namespace = request.Namespace,
                Names = { chunk.Select(static result => result.Name) },
                Note = change == ScheduleChange.PauseUndeclared ? UndeclaredPauseNote : "",
            };
            var response = await ChangeSchedulesAsync(changes, change, context, request.Set);
            foreach (var (result, changed) in chunk.Zip(response.Results))
            {
                ScheduleSetRules.RecordStepResult(result, changed, outcome);
            }
        }
    }

    /// <summary>Returns an error unless the schedule is in the set and the caller may see it.</summary>
    private async Task<ApiError?> CheckScheduleInSetAsync(Caller caller, string ns, string name, string set) =>
        (await FindStoredScheduleAsync(caller, ns, name))?.Set == set
            ? null
            : ApiErrors.FromResultCode(ResultCode.ScheduleNotFound, name);

    /// <summary>Returns null if the schedule does not exist, or the caller may not see it.</summary>
    private async Task<StoredSchedule?> FindStoredScheduleAsync(Caller caller, string ns, string name)
    {
        if (await _scheduleLookup.FindScheduleAsync(ns, name) is not var (view, revision, _)
            || !_authorizer.CanSee(caller, ns, in revision))
        {
            return null;
        }

        var spec = ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span);
        return new StoredSchedule(
            spec.Set, ScheduleRequestConverter.FormatEtag(view.Revision),
            ScheduleMapper.GetScheduleState(view, spec.Times.Manual))
        {
            IsPausedBySet = view.IsPausedAsUndeclared,
            IsBackfill = view.IsBackfill,
        };
    }

    /// <summary>Whether this declaration was applied before, and its schedule has been deleted since.</summary>
    private async Task<bool> WasDeletedSinceAppliedAsync(
        ApplyScheduleSetRequest request, Caller caller, ScheduleSpec declared, AppliedDeclarations applied)
    {
        if (_scheduleLookup.FindScheduleView(request.Namespace, declared.Name) is not null)
        {
            return false;
        }

        if (applied.ContainsName(declared.Name))
        {
            return applied.Contains(declared);
        }

        // The hashes are stored after the puts, so a failed request may have omitted them. The history then shows the
        // deletion. Only the times are compared, because the stored job has defaults that the declaration lacks.
        var newest = await _changeHistory.ReadChangesAsync(
            [.. _changeHistory.GetChangeSeqs(request.Namespace, declared.Name).Take(1)]);
        if (newest is not
            [{ Change.Kind: ScheduleChangeKind.Delete, PreviousRevision.ScheduleTemplate: not null } deletion]
            || !_authorizer.CanSee(caller, request.Namespace, deletion))
        {
            return false;
        }

        var deleted = _changeHistory.GetRevisionSpec(deletion.PreviousRevision);
        return deleted.Set == request.Set && declared.Times is { } times
            && deleted.Times.Equals(ScheduleRequestConverter.Normalize(times));
    }
}
