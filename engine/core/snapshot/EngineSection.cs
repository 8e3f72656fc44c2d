namespace Sched.Engine;

/// <summary>
/// The sections of a snapshot, in serialization order; some depend on earlier sections. The values are persisted.
/// </summary>
public enum EngineSection : ushort
{
    Cluster = 1,
    Runs = 2,
    Queues = 3,
    Ready = 4,
    Leases = 5,
    History = 6,
    Batches = 7,
    Zones = 8,
    Builds = 9,
    Schedules = 10,
    Changes = 11,
    Rewinds = 12,
    BulkOperations = 13,
    Audit = 14,
    Alerts = 15,
    Notices = 16,
    Tokens = 17,
    Settings = 18,
    Versions = 19,
}
