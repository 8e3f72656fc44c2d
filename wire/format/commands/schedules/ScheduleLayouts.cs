using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>The tags and layouts of the commands for schedules, calendars and time zone data.</summary>
internal static class ScheduleLayouts
{
    public static readonly CommandLayout[] All =
    [
        CommandLayout.FromMethods<PutSchedules>(17, PutSchedulesLayout.Write, PutSchedulesLayout.Read),
        CommandLayout.FromMethods<ChangeSchedules>(18, ChangeSchedulesLayout.Write, ChangeSchedulesLayout.Read),
        CommandLayout.FromMethods<PlanOccurrences>(19, PlanOccurrencesLayout.Write, PlanOccurrencesLayout.Read),
        CommandLayout.FromFields(20, new InstallTimeZoneData("", default), static (ref fields, install) => install with
        {
            Version = fields.Serialize(install.Version),
            Data = fields.Serialize(install.Data),
            Part = SerializePart(ref fields, install.Part),
        }),
        CommandLayout.FromFields(28, new ClaimScheduleSet("", "", ""), static (ref fields, claim) => claim with
        {
            Namespace = fields.Serialize(claim.Namespace),
            Set = fields.Serialize(claim.Set),
            Build = fields.Serialize(claim.Build),
            Owner = fields.SerializeFixed(claim.Owner),
            Process = fields.SerializeFixed(claim.Process),
            IsStopping = fields.Serialize(claim.IsStopping),
            State = fields.SerializeList(
                claim.State, sizeof(long), 0L, static (ref fields, value) => fields.SerializeFixed(value)),
        }),
        CommandLayout.FromFields(43, new PutCalendar("", "", default), static (ref fields, put) => put with
        {
            Namespace = fields.Serialize(put.Namespace),
            Name = fields.Serialize(put.Name),
            Data = fields.Serialize(put.Data),
            LastDay = fields.SerializeVarint(put.LastDay),
            Revision = fields.SerializeFixed(put.Revision),
        }),
        CommandLayout.FromFields(44, new DeleteCalendar("", ""), static (ref fields, delete) => delete with
        {
            Namespace = fields.Serialize(delete.Namespace),
            Name = fields.Serialize(delete.Name),
        }),
    ];

    // A total length of 0 means that the data is not split across several commands.
    private static ZonePart? SerializePart(ref LayoutFields fields, ZonePart? part)
    {
        var length = fields.SerializeVarint(part?.Length ?? 0);
        return length == 0
            ? null
            : new ZonePart(length, fields.SerializeVarint(part?.Start ?? 0), fields.SerializeFixed(part?.Hash ?? 0UL));
    }
}
