namespace Sched.Wire.Outbox;

/// <summary>
/// The first byte of an operation in an outbox. The rest is the protobuf message. The value 32 is taken: it marks the
/// JSON that the SQL function <c>sched_outbox_add</c> stores.
/// </summary>
public enum OperationKind : byte
{
    Submit = 1,
    CancelByKey = 2,
    PutSchedule = 3,
    DeleteSchedule = 4,
    OpenBatch = 5,
    AddToBatch = 6,
    CloseBatch = 7,
    PutKeyOverride = 8,
    DeleteKeyOverride = 9,
    PauseKey = 10,
    ResumeKey = 11,
    Signal = 12,

    /// <summary>Precedes another operation, which only a client with a payload codec may send.</summary>
    NeedsCodec = 13,
}
