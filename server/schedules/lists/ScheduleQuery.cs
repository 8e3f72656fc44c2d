using System.Text;
using Google.Protobuf.Collections;
using Sched.Engine;
using Sched.V1;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>The filter for listing schedules.</summary>
internal sealed class ScheduleQuery
{
    private readonly MapField<string, string> _requiredLabels;
    private readonly string _searchText;
    private readonly string _jobType;
    private readonly byte[] _key;
    private readonly HashSet<string> _excludedJobTypes;

    public ScheduleQuery(ListSchedulesRequest request)
    {
        var excluded = request.ExcludeTypes;
        ApiErrors.ThrowIf(FieldValidator.ValidateKey("contains", request.Contains)
            | FieldValidator.ValidateKey("type", request.Type)
            | FieldValidator.ValidateKey("key", request.Key)
            | FieldValidator.ValidateKey("name_prefix", request.NamePrefix)
            | (excluded.Count <= ScheduleGrouper.MaxGroups ? null : ApiErrors.InvalidField(
                "exclude_types", $"it has {excluded.Count} types; the limit is {ScheduleGrouper.MaxGroups}.")));
        (_jobType, _excludedJobTypes) = (request.Type, [.. excluded]);
        (_requiredLabels, _searchText) = (request.Labels, request.Contains);
        (_key, NamePrefix) = (Encoding.UTF8.GetBytes(request.Key), request.NamePrefix);
        IndexTerms = ScheduleIndex.GetTerms(
            _key, request.Labels.Where(static label => label.Key != ScheduleSetRules.SetLabelFilterKey));
        StateFilter = (request.Late ? ScheduleFilter.Late : ScheduleFilter.All)
            | (request.Failed ? ScheduleFilter.Failed : ScheduleFilter.All);
    }

    /// <summary>
    /// The part of the filter that the engine can evaluate, so non-matching schedules need not be read.
    /// </summary>
    public ScheduleFilter StateFilter { get; }

    public string NamePrefix { get; }

    /// <summary>See <see cref="ScheduleIndex.GetTerms"/>.</summary>
    public ulong[] IndexTerms { get; }

    /// <summary>Whether <see cref="ScheduleIndex"/> can narrow the search.</summary>
    public bool UsesIndex => NamePrefix.Length > 0 || IndexTerms.Length > 0;

    /// <summary>Whether a schedule is visible to the caller.</summary>
    public required Func<JobRecord, bool> CanSeeSchedule { get; init; }

    /// <summary>Whether the caller may read a schedule's payload.</summary>
    public required Func<JobRecord, bool> CanSeePayload { get; init; }

    /// <summary>Whether the filter depends on the job type.</summary>
    public bool FiltersByJobType => _jobType.Length > 0 || _excludedJobTypes.Count > 0;

    public bool MatchesJobType(string type) =>
        (_jobType.Length == 0 || type == _jobType) && !_excludedJobTypes.Contains(type);

    /// <param name="revision">The schedule's current revision record.</param>
    public bool Matches(in JobRecord revision)
    {
        var name = Encoding.UTF8.GetString(revision.Id.Span);
        if (!CanSeeSchedule(revision) || !name.StartsWith(NamePrefix, StringComparison.Ordinal)
            || (_key.Length > 0 && !revision.Spec.Key.Span.SequenceEqual(_key)))
        {
            return false;
        }

        if (_requiredLabels.Count == 0 && _searchText.Length == 0)
        {
            return true;
        }

        var spec = ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span);
        return ScheduleSetRules.MatchesLabels(spec, _requiredLabels)
            && (ContainsSearchText(name)
                || ContainsSearchText(spec.Set)
                || spec.Labels.Values.Any(ContainsSearchText));
    }

    private bool ContainsSearchText(string text) => text.Contains(_searchText, StringComparison.OrdinalIgnoreCase);
}
