using System.Collections;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Sched.Wire.Api.Json;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Applies partial schedule updates that use a field mask.</summary>
internal static class ScheduleMask
{
    // Enough to name every field of a schedule and of a follow-up. It also limits the depth of a path.
    private const int MaxMaskChars = 4_000;

    public static ApiError? ValidateUpdateMask(PutSchedule put, string field)
    {
        if (put.Schedule is null)
        {
            return ApiErrors.InvalidField($"{field}.schedule", "it is missing.");
        }

        var paths = put.UpdateMask.Paths;
        if (paths.Sum(static path => path.Length) + paths.Count - 1 is > MaxMaskChars and var chars)
        {
            return ApiErrors.InvalidField(
                $"{field}.update_mask", $"it has {chars} characters; the limit is {MaxMaskChars}. Name fewer fields.");
        }

        var isKnown = paths.Count > 0 && FieldMask.IsValid<ScheduleSpec>(put.UpdateMask)
            && !paths.Any(static path => path is "name" or "paused");
        return ScheduleRequestConverter.ValidateName($"{field}.schedule.name", put.Schedule.Name)
            ?? (isKnown ? null : ApiErrors.InvalidField(
                $"{field}.update_mask",
                "it must name fields of the schedule, such as times.cron, but not the name or 'paused'."));
    }

    /// <summary>
    /// Copies the fields of a validated mask. A field that is absent in the source is cleared. Afterward, both
    /// schedules share these fields' messages.
    /// </summary>
    public static void MergeMaskedFields(FieldMask mask, ScheduleSpec from, ScheduleSpec into)
    {
        // Normalized paths do not overlap, so no field is copied twice, and no shared message is modified.
        foreach (var path in mask.Normalize().Paths)
        {
            CopyField(path.Split('.'), from, into);
        }
    }

    // Copies the field at one mask path. FieldMask.Merge is not used because it fails on maps and absent messages, and
    // turns an absent priority into 0, the most urgent.
    private static void CopyField(ReadOnlySpan<string> path, IMessage? from, IMessage into)
    {
        var field = into.Descriptor.FindFieldByName(path[0]);
        var accessor = field.Accessor;
        var value = from is null || (field.HasPresence && !accessor.HasValue(from)) ? null : accessor.GetValue(from);
        if (path.Length > 1)
        {
            if (value is not null || accessor.HasValue(into))
            {
                CopyField(path[1..], (IMessage?)value, JsonField.GetOrAdd(into, field));
            }

            return;
        }

        // Clearing an absent member of a oneof would clear the other member, which another path may have set.
        if (!field.HasPresence || accessor.HasValue(into))
        {
            accessor.Clear(into);
        }

        switch (value)
        {
            case IDictionary map:
                foreach (DictionaryEntry entry in map)
                {
                    ((IDictionary)accessor.GetValue(into)).Add(entry.Key, entry.Value);
                }

                break;
            case IList list:
                foreach (var item in list)
                {
                    ((IList)accessor.GetValue(into)).Add(item);
                }

                break;
            case not null:
                accessor.SetValue(into, value);
                break;
        }
    }
}
