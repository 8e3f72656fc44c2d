namespace Sched.Engine;

/// <summary>
/// Opens a batch: a set of related jobs, with follow-ups that run when all have finished. Opening it again with the
/// same name and follow-ups returns the existing batch.
/// </summary>
/// <param name="Namespace">The namespace of the batch and of its jobs.</param>
/// <param name="Batch">
/// The batch definition, encoded as a job. Its ID is the batch name, its on-success template runs when all jobs have
/// succeeded, and its on-dead template runs regardless of outcome.
/// </param>
public sealed record OpenBatch(string Namespace, NewJob Batch) : Command
{
    /// <summary>
    /// The sequence number of the run that owns the batch; 0 for a standalone batch. The run becomes the batch's first
    /// job. A run's batch uses the run's ID as its name and has no follow-up templates of its own.
    /// </summary>
    public long Run { get; init; }

    /// <summary>Whether a follow-up of the batch, or of its run, is a command job.</summary>
    public bool HasCommand { get; init; }

    internal override Result Apply(JobEngine engine) => engine.BatchHandler.Open(this);
}

/// <summary>Closes a batch, so that it completes when its last job finishes.</summary>
public sealed record CloseBatch(string Namespace, string Name) : Command
{
    /// <summary>
    /// If set, also cancels the batch: its follow-ups are dropped, and this bulk operation cancels its jobs.
    /// </summary>
    public StartBulkOperation? Cancel { get; init; }

    internal override Result Apply(JobEngine engine) => engine.BatchHandler.Close(this);

    internal override void ExpandLeaseBlocks(LeaseTable leases) => Cancel?.ExpandLeaseBlocks(leases);

    internal override AuditRow? CreateAuditRow(Result result, AuditSetting[]? before) =>
        Cancel?.CreateAuditRow(result, before);
}

/// <summary>
/// Treats a failed batch as succeeded, which releases its <c>on_success</c> job. The result is
/// <see cref="ResultCode.Duplicate"/> if the batch has succeeded already. It is <see cref="ResultCode.InvalidState"/>
/// if the batch is open or cancelled, has unfinished jobs, or belongs to a schedule run whose own job has not
/// succeeded.
/// </summary>
public sealed record AcceptBatch(string Namespace, string Name) : Command
{
    internal override Result Apply(JobEngine engine) => engine.BatchHandler.AcceptFailedBatch(this);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.AcceptBatch, Namespace, [Name]);
}
