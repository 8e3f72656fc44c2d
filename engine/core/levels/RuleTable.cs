namespace Sched.Engine;

/// <summary>
/// Every difference between the rules of two releases. Each is true under today's rules, so a reader of those can skip
/// every branch in which one is false. To change a rule, add a line at the end. A new command needs none,
/// because it has a <see cref="Command.MinFeatureLevel"/>, and a new layout has <see cref="SectionVersions"/>.
/// </summary>
public static class RuleTable
{
    /// <summary>The rules of a feature level.</summary>
    /// <param name="level">The level; 0 before the cluster's first entry.</param>
    /// <param name="isLevel2Rc1">Whether level 2 means 1.0.0-rc.1 in this cluster.</param>
    public static Rules Of(int level, bool isLevel2Rc1 = false) => level switch
    {
        <= FeatureLevels.Initial => Rules.Initial,
        FeatureLevels.Version1 => isLevel2Rc1 ? Rules.Rc1 : Rules.Rc2,
        _ => (Rules)level,
    };

    extension(Rules rules)
    {
        /// <summary>A key's runs keep their order when workers return them.</summary>
        public bool KeepsOrderOfReturnedRuns => rules >= Rules.Rc1;

        /// <summary>Taking a unique key from a leased job needs the right to change that job's batch.</summary>
        public bool ProtectsLeasedKeyHolders => rules >= Rules.Rc1;

        /// <summary>Children come in groups. Before, a child only named its parent's lease.</summary>
        public bool HasChildGroups => rules >= Rules.Rc2;

        /// <summary>The whole cluster can be paused for maintenance.</summary>
        public bool HasMaintenancePause => rules >= Rules.Rc2;

        /// <summary>An entry reads and rewrites a limited number of bytes, and leaves the rest to later ones.</summary>
        public bool HasByteBudgets => rules >= Rules.Rc2;

        /// <summary>A cluster-wide limit keeps room for other namespaces, or evicts from the largest.</summary>
        public bool SharesLimitsFairly => rules >= Rules.Rc2;

        /// <summary>A namespace's quotas also limit the batches that it retains.</summary>
        public bool HasBatchQuota => rules >= Rules.Rc2;

        /// <summary>A follow-up is accepted although its namespace has the maximum number of policies.</summary>
        public bool ExemptsFollowUpsFromPolicyLimit => rules >= Rules.Rc2;

        /// <summary>A save that does not fit suspends its job, and one with progress resets its failures.</summary>
        public bool WaitsForCapacity => rules >= Rules.Rc2;

        /// <summary>Namespaces take turns at updating their waits, and outdated updates are merged.</summary>
        public bool HasEventQueuePerNamespace => rules >= Rules.Rc2;

        /// <summary>A job cannot join a batch if it would wait behind a job that waits for that batch.</summary>
        public bool RejectsCyclesThroughOrderedKeys => rules >= Rules.Rc2;

        /// <summary>A cancelled dependent's error says "dependency" instead of "parent".</summary>
        public bool NamesDependencies => rules >= Rules.Rc2;

        /// <summary>A deleted namespace's dead jobs lose their waits and saved states.</summary>
        public bool DropsWaitsWithNamespace => rules >= Rules.Rc2;

        /// <summary>Starting over revokes the last lease, and keeps the minimum duration of a suspension.</summary>
        public bool FencesStartOver => rules >= Rules.Rc2;

        /// <summary>A rate-limited ack that uses an attempt is a failure, with the job's backoff.</summary>
        public bool FailsChargedRateLimits => rules >= Rules.Rc2;

        /// <summary>A lost lease may have run, even without a start report.</summary>
        public bool DoubtsEveryLostLease => rules >= Rules.Rc2;

        /// <summary>A start deadline counts from the stated due time, even if that is in the past.</summary>
        public bool ExpiresLateArrivals => rules >= Rules.Rc2;

        /// <summary>Grants enforce start deadlines too, and not only timers.</summary>
        public bool ExpiresRunsAtGrant => rules >= Rules.Rc2;

        /// <summary>Neither an unforced move nor a spread requeue reorders an ordered key.</summary>
        public bool KeepsKeyOrderInChanges => rules >= Rules.Rc2;

        /// <summary>Once time was set back, a bulk operation recognizes new failures only by their tokens.</summary>
        public bool IgnoresFailureTimesAfterRewind => rules >= Rules.Rc2;

        /// <summary>A run that outlives its schedule is listed under the schedule's name.</summary>
        public bool ListsOrphanRunsByName => rules >= Rules.Rc2;

        /// <summary>A snapshot section's header has the version of its layout.</summary>
        public bool LabelsSectionVersions => rules >= Rules.Rc3;

        /// <summary>A parent of children without a group becomes dead, and its requeue may repeat them.</summary>
        public bool EndsUngroupedParents => rules >= Rules.Rc3;

        /// <summary>No limit on the number of finished jobs evicts a job that can be requeued.</summary>
        public bool KeepsDeadJobs => rules >= Rules.Rc3;

        /// <summary>A schedule run loses its retries only if it has saved nothing and blocks the next run.</summary>
        public bool DropsOnlyBlockingRetries => rules >= Rules.Rc3;

        /// <summary>No quota rejects the requeue of a dead job, because that job was accepted before.</summary>
        public bool RequeuesBeyondQuotas => rules >= Rules.Rc3;

        /// <summary>Only a cancel by ID lets a batch succeed without its dead job. No other removal does.</summary>
        public bool DismissesOnlyById => rules >= Rules.Rc3;

        /// <summary>A deleted namespace's audit events and alerts do not belong to a new one with its name.</summary>
        public bool RetiresDeletedNamespaces => rules >= Rules.Rc3;

        /// <summary>A job of a missing batch is not mistaken for another batch's job with the same full ID.</summary>
        public bool ChecksBatchBeforeId => rules >= Rules.Rc3;

        /// <summary>No job that a removal or a move has selected is leased, because all are marked first.</summary>
        public bool MarksBeforeSweep => rules >= Rules.Rc3;

        /// <summary>A job with saved state or children is protected like a leased job.</summary>
        public bool ProtectsBegunJobs => rules >= Rules.Rc3;

        /// <summary>A requeue reopens a failed group that the parent has not moved past, without a report.</summary>
        public bool ReopensUnreportedGroups => rules >= Rules.Rc3;

        /// <summary>
        /// Saved state and large results are records of their own, and nothing limits the number of saved states.
        /// </summary>
        public bool StoresValues => rules >= Rules.Rc3;

        /// <summary>A job inherits each retry setting that it omits, and not only a whole retry policy.</summary>
        public bool InheritsRetriesByField => rules >= Rules.Rc3;

        /// <summary>A deleted queue that is created again for one of its jobs gets back its settings.</summary>
        public bool RestoresQueueSettings => rules >= Rules.Rc3;

        /// <summary>Each namespace has its own outcome limit, and an account of its finished jobs.</summary>
        public bool HasNamespaceHistories => rules >= Rules.Rc3;

        /// <summary>Setting time back keeps the head of an ordered key before the key's other jobs.</summary>
        public bool KeepsKeyOrderInRewinds => rules >= Rules.Rc3;

        /// <summary>The record of a schedule's resume or deletion has the note of the pause that it ends.</summary>
        public bool RecordsEndedPauseNotes => rules >= Rules.Rc3;

        /// <summary>A bulk step also reads schedules' records, and a job's body names its origins' keys.</summary>
        public bool ErasesKeys => rules >= Rules.Rc3;

        /// <summary>A cancel keeps the last lease of a running or dead job as an attempt record.</summary>
        public bool KeepsAttemptOfCancelledJob => rules >= Rules.Rc3;

        /// <summary>History pages have key tags, and a finished parent has a record of its children.</summary>
        public bool IndexesKeysAndChildren => rules >= Rules.Rc3;

        /// <summary>A snapshot's tickets and rows can be in segment files, which checkpoints share.</summary>
        public bool SharesCheckpointFiles => rules >= Rules.Rc3;

        /// <summary>A node can rewrite its store into a subdirectory.</summary>
        public bool RewritesStores => rules >= Rules.Rc3;
    }
}
