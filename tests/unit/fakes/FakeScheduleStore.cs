using Google.Rpc;
using Grpc.Core;
using Sched.Server.Schedules;
using Sched.V1;

namespace Sched.Tests.Fakes;

/// <summary>Stores schedules like a server, but has no calendar and runs nothing.</summary>
internal sealed class FakeScheduleStore
{
    private readonly SortedDictionary<string, Schedule> _schedules = new(StringComparer.Ordinal);
    private readonly List<ScheduleChange> _changes = [];

    public IReadOnlyCollection<Schedule> All => _schedules.Values;

    /// <summary>The author of all changes.</summary>
    public string By { get; set; } = "anna@laptop (10.0.0.5)";

    /// <summary>Namespaces to treat as missing. Any other namespace exists.</summary>
    public HashSet<string> MissingNamespaces { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, CalendarSpec> Calendars { get; } = [];

    public List<DeclaredQueue> DeclaredQueues { get; } = [];

    public object Serve(FakeCall call) => call.Method switch
    {
        "PutSchedules" when MissingNamespaces.Contains(call.Request<PutSchedulesRequest>().Namespace) =>
            throw FakeCluster.Error(StatusCode.NotFound, "NAMESPACE_NOT_FOUND"),
        "PutNamespace" => Create(call.Request<PutNamespaceRequest>().Name),
        "PutSchedules" => Put(call.Request<PutSchedulesRequest>()),
        "GetSchedule" => Find(call.Request<GetScheduleRequest>().Name),
        "ListSchedules" => List(call.Request<ListSchedulesRequest>()),
        "PauseSchedules" => Change(call, name => Move(
            name, ScheduleState.Paused, call.Request<ChangeSchedulesRequest>().Note)),
        "ResumeSchedules" => Change(call, name => Move(name, ScheduleState.Active)),
        "ApplyScheduleSet" => Apply(call.Request<ApplyScheduleSetRequest>()),
        "PutCalendar" => Put(call.Request<PutCalendarRequest>()),
        "GetCalendar" => Calendars.TryGetValue(call.Request<CalendarRequest>().Name, out var calendar)
            ? new CalendarInfo { Namespace = "default", Spec = calendar.Clone(), Etag = EtagOf(calendar) }
            : throw FakeCluster.Error(StatusCode.NotFound, "CALENDAR_NOT_FOUND"),
        "PutQueue" => new PutQueueResponse(),
        "DeleteSchedules" => Change(call, Delete),
        "ListScheduleChanges" => List(call.Request<ListScheduleChangesRequest>()),
        "RevertSchedules" => Revert(call.Request<RevertSchedulesRequest>()),
        "UndoScheduleChanges" => Undo(call.Request<UndoScheduleChangesRequest>()),
        _ => throw FakeCluster.Error(StatusCode.Unimplemented, call.Method),
    };

    private static string EtagOf(CalendarSpec? calendar) => calendar?.ToString() ?? "none";

    private PutCalendarResponse Put(PutCalendarRequest request)
    {
        var known = Calendars.GetValueOrDefault(request.Calendar.Name);
        if (request.Etag.Length > 0 && request.Etag != EtagOf(known))
        {
            throw FakeCluster.Error(StatusCode.Aborted, "ETAG_MISMATCH");
        }

        if (!request.ValidateOnly)
        {
            Calendars[request.Calendar.Name] = request.Calendar;
        }

        return new PutCalendarResponse { Created = known is null, Unchanged = request.Calendar.Equals(known) };
    }

    // Applies a file with the server's rules. A build is treated like a file that may adopt schedules.
    private ApplyScheduleSetResponse Apply(ApplyScheduleSetRequest request)
    {
        DeclaredQueues.AddRange(request.Queues.Where(_ => !request.ValidateOnly));
        var members = All.Where(schedule => schedule.Spec.Set == request.Set).ToList();
        var response = new ApplyScheduleSetResponse
        {
            IsOwner = true,
            Settled = true,
            NextRequestDelay = new() { Seconds = 120 },
            PreviousSize = members.Count,
            Schedules = { request.Schedules.Select(declared => Apply(request, declared)) },
        };
        var declaredNames = request.Schedules.Select(static declared => declared.Name).Concat(request.Keep);
        foreach (var member in members.ExceptBy(declaredNames, static schedule => schedule.Spec.Name))
        {
            var isPruned = request.Prune.Contains(member.Spec.Name);
            if (isPruned || !request.Partial)
            {
                response.Schedules.Add(new AppliedSchedule
                {
                    Name = member.Spec.Name,
                    Outcome = isPruned ? ApplyOutcome.Pruned : ApplyOutcome.Undeclared,
                    Change = isPruned && !request.ValidateOnly ? Delete(member.Spec.Name).Changed.Change : "",
                    WasPaused = member.State == ScheduleState.Paused,
                });
            }
        }

        return response;
    }

    private AppliedSchedule Apply(ApplyScheduleSetRequest request, ScheduleSpec declared)
    {
        var stored = _schedules.TryGetValue(declared.Name, out var there)
            ? new StoredSchedule(there.Spec.Set, there.Etag, there.State)
            : null;
        var put = ScheduleSetRules.FindConflict(request, declared, stored) is { } conflict
            ? new ScheduleResult { Error = conflict.ToItemError() }
            : Put(ScheduleSetRules.ToPutSchedule(request, declared, stored), request.ValidateOnly);
        var result = new AppliedSchedule { Name = declared.Name };
        ScheduleSetRules.RecordStepResult(result, put, ScheduleSetRules.ToApplyOutcome(put));
        return result;
    }

    private PutNamespaceResponse Create(string name)
    {
        MissingNamespaces.Remove(name);
        return new PutNamespaceResponse();
    }

    private Schedule Find(string name) =>
        _schedules.GetValueOrDefault(name) ?? throw FakeCluster.Error(StatusCode.NotFound, "SCHEDULE_NOT_FOUND");

    private ListSchedulesResponse List(ListSchedulesRequest request) => new()
    {
        Schedules = { All.Where(schedule => ScheduleSetRules.MatchesLabels(schedule.Spec, request.Labels)) },
    };

    private ListScheduleChangesResponse List(ListScheduleChangesRequest request) => new()
    {
        Changes = { Enumerable.Reverse(_changes).Where(change => request.Name is "" || request.Name == change.Name) },
    };

    private ChangeSchedulesResponse Revert(RevertSchedulesRequest request) => new()
    {
        Results =
        {
            request.Schedules.Select(revert => Put(_changes.First(put => put.Change == revert.Revision).After)),
        },
    };

    private ChangeSchedulesResponse Undo(UndoScheduleChangesRequest request) => new()
    {
        Results =
        {
            request.Changes.Select(id => _changes.First(change => change.Change == id)).ToList()
                .Select(change => change.Before is null ? Delete(change.Name) : Put(change.Before)),
        },
    };

    private ChangeSchedulesResponse Change(FakeCall call, Func<string, ScheduleResult> change) => new()
    {
        Results =
        {
            call.Request<ChangeSchedulesRequest>().Names.Select(name => _schedules.ContainsKey(name)
                ? change(name)
                : new ScheduleResult { Error = new ItemError { Reason = "SCHEDULE_NOT_FOUND" } }),
        },
    };

    public ScheduleResult Move(string name, ScheduleState state, string note = "")
    {
        _schedules[name].State = state;
        _schedules[name].PauseNote = note;
        var kind = state == ScheduleState.Paused ? ScheduleChangeKind.Pause : ScheduleChangeKind.Resume;
        WriteDown(name, kind, _schedules[name], after: null);
        return new ScheduleResult { Changed = new ChangedSchedule { Name = name } };
    }

    /// <summary>Deletes a schedule, as an operator would.</summary>
    public void Remove(string name) => Delete(name);

    private ScheduleResult Delete(string name)
    {
        _schedules.Remove(name, out var there);
        var change = WriteDown(name, ScheduleChangeKind.Delete, there, after: null);
        return new ScheduleResult { Changed = new ChangedSchedule { Name = name, Change = change, Existed = true } };
    }

    private string WriteDown(string name, ScheduleChangeKind kind, Schedule? before, ScheduleSpec? after)
    {
        _changes.Add(new ScheduleChange
        {
            Change = $"{_changes.Count + 1:x}",
            Name = name,
            Kind = kind,
            At = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTime(DateTime.UnixEpoch),
            By = By,
            RevisionBefore = before?.Etag ?? "",
            Before = before?.Spec,
            After = after,
        });
        return _changes[^1].Change;
    }

    private ChangeSchedulesResponse Put(PutSchedulesRequest request) => new()
    {
        Results = { request.Schedules.Select(put => Put(put, request.ValidateOnly)).ToList() },
    };

    private ScheduleResult Put(ScheduleSpec spec) => Put(new PutSchedule { Schedule = spec }, validateOnly: false);

    private ScheduleResult Put(PutSchedule put, bool validateOnly)
    {
        var name = put.Schedule.Name;
        var there = _schedules.GetValueOrDefault(name);
        var isUnchanged = put.Schedule.Equals(there?.Spec);
        if (!isUnchanged && put.Etag.Length > 0 && put.Etag != (there?.Etag ?? "none"))
        {
            return new ScheduleResult { Error = new ItemError { Code = (int)Code.Aborted, Reason = "ETAG_MISMATCH" } };
        }

        var change = "";
        if (!isUnchanged && !validateOnly)
        {
            change = WriteDown(name, ScheduleChangeKind.Put, there, put.Schedule);
            _schedules[name] = new Schedule
            {
                Namespace = "default",
                Spec = put.Schedule,
                Etag = change,
                State = there?.State ?? (put.Schedule.Paused ? ScheduleState.Paused : ScheduleState.Active),
                PauseNote = there?.PauseNote ?? "",
            };
        }

        return new ScheduleResult
        {
            Changed = new ChangedSchedule
            {
                Name = name,
                Etag = _schedules.GetValueOrDefault(name)?.Etag ?? "",
                Unchanged = isUnchanged,
                Created = there is null,
                Change = change,
            },
        };
    }
}
