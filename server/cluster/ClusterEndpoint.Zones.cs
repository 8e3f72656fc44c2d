using Grpc.Core;
using Sched.Calendar;
using Sched.Server.Schedules;
using Sched.Server.Storage;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Cluster;

/// <summary>The RPCs that read and install the time zone data used by schedules.</summary>
internal sealed partial class ClusterEndpoint
{
    private const int MaxTimeZoneDataBytes = 1 << 20;

    private readonly ScheduleLookup _scheduleLookup = new(node);

    public override Task<TimeZoneData> GetTimeZoneData(GetTimeZoneDataRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(
            async () => CreateTimeZoneResponse(await node.Runtime.ReadBarrierAsync(context.CancellationToken)));

    public override Task<TimeZoneData> InstallTimeZoneData(
        InstallTimeZoneDataRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(request.Data.Length <= MaxTimeZoneDataBytes
                ? null
                : ApiErrors.InvalidField("data", $"it exceeds {MaxTimeZoneDataBytes} bytes."));
            var data = request.Data.IsEmpty
                ? ZoneData.Embedded
                : await node.CalendarScheduler.Factory.StartNew(() => ParseTimeZoneData(request.Data.ToByteArray()));
            ThrowIf(await TimeZoneDataValidator.ValidateAsync(
                data, node.TimeZones, _scheduleLookup.FindTimeZonesInUseAsync));
            var install = request.Data.IsEmpty
                ? InstalledTimeZones.EmbeddedDataInstallCommand
                : InstalledTimeZones.CreateUploadCommand(data.Version, request.Data.ToByteArray());
            var applied = await node.Runtime.ProposeAsync(Caller.FromContext(context).DisplayName, install);
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, install.Version));
            return CreateTimeZoneResponse(applied.LogIndex);
        });

    // Parses and fully validates time zone data before it is committed. Once committed, an unreadable zone would stop
    // its schedules, and a leader change would not help.
    private static ZoneData ParseTimeZoneData(byte[] data)
    {
        try
        {
            var zones = ZoneData.Load(data);
            zones.ValidateAllZones();
            return zones;
        }
        catch (CalendarException e)
        {
            throw ApiErrors.InvalidField("data", e.OneLineMessage).ToException();
        }
    }

    private TimeZoneData CreateTimeZoneResponse(long revision) => new()
    {
        Version = node.TimeZones.Version,
        BuiltinVersion = ZoneData.Embedded.Version,
        Revision = revision,
    };
}
