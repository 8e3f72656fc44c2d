using Sched.Calendar;

namespace Sched.Server.Schedules;

/// <summary>Checks whether the cluster can switch to new time zone data.</summary>
internal static class TimeZoneDataValidator
{
    /// <param name="data">The new data.</param>
    /// <param name="installed">The data in use.</param>
    /// <param name="findUsedZones">
    /// Returns the subset of the given zones that schedules use. Scans all schedules.
    /// </param>
    public static async Task<ApiError?> ValidateAsync(
        ZoneData data, ZoneData installed, Func<IReadOnlySet<string>, Task<string[]>> findUsedZones)
    {
        // If the new data lacks a time zone, schedules in that zone would never fire again.
        var missing = installed.ZoneNames.Where(name => !data.HasZone(name)).ToHashSet(StringComparer.Ordinal);
        var used = missing.Count == 0 ? [] : await findUsedZones(missing);
        List<string> problems = [];
        if (string.CompareOrdinal(data.Version, installed.Version) < 0)
        {
            problems.Add($"version {data.Version} is older than the installed version, {installed.Version}.");
        }

        if (used.Length > 0)
        {
            problems.Add($"schedules use time zones that are missing from it: {string.Join(", ", used)}.");
        }

        return problems.Count == 0 ? null : ApiErrors.InvalidField("data", string.Join(" And ", problems));
    }
}
