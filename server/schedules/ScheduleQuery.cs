using System.Text;
using Google.Protobuf.Collections;
using Sched.Engine;
using Sched.V1;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>The filter for listing schedules.</summary>
internal sealed class ScheduleQuery
{
    private readonly MapField<string, string> _labels;
    private readonly string _contains;
    private readonly string _type;
    private readonly HashSet<string> _excludedTypes;

    public ScheduleQuery(ListSchedulesRequest request)
    {
        var excluded = request.ExcludeTypes;
        ApiErrors.ThrowIf(FieldValidator.Key("contains", request.Contains) | FieldValidator.Key("type", request.Type)
            | (excluded.Count <= ScheduleGrouper.GroupsMax ? null : ApiErrors.InvalidField(
                "exclude_types", $"it has {excluded.Count} types; the limit is {ScheduleGrouper.GroupsMax}.")));
        (_type, _excludedTypes) = (request.Type, [.. excluded]);
        (_labels, _contains) = (request.Labels, request.Contains);
        State = (request.Late ? ScheduleFilter.Late : ScheduleFilter.All)
            | (request.Failed ? ScheduleFilter.Failed : ScheduleFilter.All);
    }

    /// <summary>
    /// The part of the filter that the engine can evaluate, so non-matching schedules need not be read.
    /// </summary>
    public ScheduleFilter State { get; }

    /// <summary>Whether a schedule is visible to the caller.</summary>
    public required Func<JobRecord, bool> Sees { get; init; }

    /// <summary>Whether the caller may read a schedule's payload.</summary>
    public required Func<JobRecord, bool> SeesContents { get; init; }

    /// <summary>Whether the filter depends on the job type.</summary>
    public bool HasTypes => _type.Length > 0 || _excludedTypes.Count > 0;

    public bool MatchesType(string type) => (_type.Length == 0 || type == _type) && !_excludedTypes.Contains(type);

    /// <param name="revision">The schedule's current revision record.</param>
    public bool Matches(in JobRecord revision)
    {
        if (!Sees(revision))
        {
            return false;
        }

        if (_labels.Count == 0 && _contains.Length == 0)
        {
            return true;
        }

        var spec = ScheduleSpec.Parser.ParseFrom(revision.Template!.Definition.Span);
        return ScheduleSetRules.MatchesLabels(spec, _labels)
            && (IsIn(Encoding.UTF8.GetString(revision.Id.Span)) || IsIn(spec.Set) || spec.Labels.Values.Any(IsIn));
    }

    private bool IsIn(string text) => text.Contains(_contains, StringComparison.OrdinalIgnoreCase);
}
