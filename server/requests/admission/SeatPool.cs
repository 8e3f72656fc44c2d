using System.Runtime.InteropServices;

namespace Sched.Server.Requests;

/// <summary>
/// The seats of one admission class, and the requests that wait for them. A namespace can fill only half of the pool,
/// so a second namespace does not wait for the first. When the pool is full, the next seat goes to the waiting
/// namespace that has held seats for the shortest time. Any thread may call it, and it starts no thread or timer.
/// </summary>
internal sealed class SeatPool(int seatsPerNamespace, TimeProvider time)
{
    /// <summary>The requests that may wait. The namespaces that are waiting get equal shares.</summary>
    public const int MaxQueuedRequests = 4_096;

    /// <summary>The items in those requests. It equals the leader's limit on queued jobs.</summary>
    public const int MaxQueuedItems = 200_000;

    /// <summary>
    /// A queue whose oldest request has waited this long takes no more. Costs differ a thousandfold, so only time tells
    /// a burst from a backlog. Clients give up on an attempt after five seconds.
    /// </summary>
    public static readonly TimeSpan MaxQueueDelay = TimeSpan.FromSeconds(2);

    // Guards all fields, including those of the flows and claims.
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Flow> _flows = [];
    private readonly List<Flow> _waitingFlows = [];
    private int _heldSeats;
    private int _waitingCount;

    // The usage of the flow that was served last. A flow starts there when it begins to wait, so it can neither save up
    // turns nor owe them for the time in which nobody competed with it.
    private long _virtualTime;

    /// <summary>If true, only each namespace's seats are limited, so no namespace waits for another.</summary>
    public bool HasNoTotalLimit { get; init; }

    /// <summary>The number of requests that wait for seats.</summary>
    public int WaitingCount => Volatile.Read(ref _waitingCount);

    /// <summary>Describes a request's need for seats: one for each item, up to half of the namespace's seats.</summary>
    public Claim CreateClaim(string ns, int items) =>
        new(this, ns, Math.Max(1, items), Math.Clamp(items, 1, Math.Max(1, seatsPerNamespace / 2)));

    /// <summary>Takes seats for new work, after the namespace's earlier requests.</summary>
    /// <returns>A task that completes when the seats are taken; null if the request is rejected.</returns>
    public Task? TryEnter(Claim claim, bool mayReject, CancellationToken token)
    {
        TaskCompletionSource turn;
        lock (_lock)
        {
            var flow = GetOrAddFlow(claim.Namespace);
            if (TryTakeAtOnce(flow, claim))
            {
                return Task.CompletedTask;
            }

            if (mayReject && IsQueueFull(flow))
            {
                return null;
            }

            turn = Enqueue(flow, flow.Arriving, claim);
        }

        return WaitForTurnAsync(claim, turn, token);
    }

    /// <summary>
    /// Takes seats for work that has begun, before the namespace's new requests. Seats that the claim still holds go to
    /// any other namespace whose turn it is.
    /// </summary>
    public Task ResumeAsync(Claim claim)
    {
        Task turn;
        List<TaskCompletionSource>? served;
        lock (_lock)
        {
            if (claim.Turn is { } pending)
            {
                return pending.Task;
            }

            var flow = GetOrAddFlow(claim.Namespace);
            if (claim.IsSeated ? _waitingFlows.Count == 0 : TryTakeAtOnce(flow, claim))
            {
                return Task.CompletedTask;
            }

            Vacate(flow, claim);
            turn = Enqueue(flow, flow.Resuming, claim).Task;
            served = ServeWaitingFlows();
        }

        served?.ForEach(static each => each.SetResult());
        return turn;
    }

    /// <summary>Returns the claim's seats, if it holds any, but at most <paramref name="maxSeats"/>.</summary>
    public void Release(Claim claim, int maxSeats = int.MaxValue)
    {
        List<TaskCompletionSource>? served;
        lock (_lock)
        {
            if (!claim.IsSeated)
            {
                return;
            }

            var flow = _flows[claim.Namespace];
            Vacate(flow, claim);
            if (claim.Seats > maxSeats)
            {
                claim.Seats -= maxSeats;
                Occupy(flow, claim);
            }

            RemoveIfIdle(flow);
            served = ServeWaitingFlows();
        }

        // Outside the lock, because a request can continue synchronously.
        served?.ForEach(static each => each.SetResult());
    }

    private Flow GetOrAddFlow(string ns) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_flows, ns, out _) ??= new Flow(ns);

    private void RemoveIfIdle(Flow flow)
    {
        if (flow is { HeldSeats: 0, IsWaiting: false })
        {
            _flows.Remove(flow.Namespace);
        }
    }

    // The last request may exceed a limit. A wide request would otherwise wait for ever behind narrow ones.
    private bool HasRoom(Flow flow) =>
        flow.HeldSeats < seatsPerNamespace && (HasNoTotalLimit || _heldSeats < 2 * seatsPerNamespace);

    private bool IsQueueFull(Flow flow) => flow.Arriving.First is { Value: var oldest }
        && (flow.Arriving.Count >= MaxQueuedRequests / _waitingFlows.Count
            || flow.QueuedItems >= MaxQueuedItems / _waitingFlows.Count
            || time.GetElapsedTime(oldest.Since) >= MaxQueueDelay);

    // If a flow has room, none of its requests is waiting.
    private bool TryTakeAtOnce(Flow flow, Claim claim)
    {
        if (HasRoom(flow))
        {
            Occupy(flow, claim);
        }

        return claim.IsSeated;
    }

    private void Occupy(Flow flow, Claim claim)
    {
        (claim.IsSeated, claim.Since) = (true, time.GetTimestamp());
        flow.HeldSeats += claim.Seats;
        _heldSeats += claim.Seats;
    }

    private void Vacate(Flow flow, Claim claim)
    {
        if (!claim.IsSeated)
        {
            return;
        }

        claim.IsSeated = false;
        flow.HeldSeats -= claim.Seats;
        _heldSeats -= claim.Seats;
        if (flow.IsWaiting)
        {
            flow.Usage += claim.Seats * (long)time.GetElapsedTime(claim.Since).TotalMicroseconds;
        }
    }

    private TaskCompletionSource Enqueue(Flow flow, LinkedList<Claim> queue, Claim claim)
    {
        if (!flow.IsWaiting)
        {
            flow.Usage = _virtualTime;
            _waitingFlows.Add(flow);
        }

        (claim.Place, claim.Since) = (queue.AddLast(claim), time.GetTimestamp());
        flow.QueuedItems += claim.Items;
        _waitingCount++;
        return claim.Turn = new TaskCompletionSource();
    }

    private void Dequeue(Flow flow, Claim claim)
    {
        claim.Place!.List!.Remove(claim.Place);
        (claim.Place, claim.Turn) = (null, null);
        flow.QueuedItems -= claim.Items;
        _waitingCount--;
        if (!flow.IsWaiting)
        {
            _waitingFlows.Remove(flow);
        }
    }

    // Returns the turns that have come; null for none.
    private List<TaskCompletionSource>? ServeWaitingFlows()
    {
        List<TaskCompletionSource>? served = null;
        while (FindNextFlow() is { } flow)
        {
            var claim = (flow.Resuming.First ?? flow.Arriving.First)!.Value;
            (served ??= []).Add(claim.Turn!);
            _virtualTime = Math.Max(_virtualTime, flow.Usage);
            Dequeue(flow, claim);
            Occupy(flow, claim);
        }

        return served;
    }

    private Flow? FindNextFlow()
    {
        Flow? next = null;
        foreach (var flow in _waitingFlows)
        {
            next = HasRoom(flow) && (next is null || flow.Usage < next.Usage) ? flow : next;
        }

        return next;
    }

    private async Task WaitForTurnAsync(Claim claim, TaskCompletionSource turn, CancellationToken token)
    {
        using var cancelled = token.Register(() => _ = TryWithdraw(claim, turn) && turn.TrySetCanceled(token));
        await turn.Task;
    }

    private bool TryWithdraw(Claim claim, TaskCompletionSource turn)
    {
        lock (_lock)
        {
            if (claim.Turn != turn)
            {
                return false;
            }

            var flow = _flows[claim.Namespace];
            Dequeue(flow, claim);
            RemoveIfIdle(flow);
            return true;
        }
    }

    /// <summary>One request's seats, or its place in the queue. Only its pool changes it.</summary>
    internal sealed class Claim(SeatPool pool, string ns, int items, int seats)
    {
        public SeatPool Pool => pool;

        public string Namespace => ns;

        public int Items => items;

        public int Seats { get; set; } = seats;

        public bool IsSeated { get; set; }

        /// <summary>The timestamp at which it took its seats or began to wait.</summary>
        public long Since { get; set; }

        public LinkedListNode<Claim>? Place { get; set; }

        public TaskCompletionSource? Turn { get; set; }
    }

    // A namespace that holds or awaits seats.
    private sealed class Flow(string ns)
    {
        public string Namespace => ns;

        public LinkedList<Claim> Resuming { get; } = [];

        public LinkedList<Claim> Arriving { get; } = [];

        public bool IsWaiting => Resuming.Count + Arriving.Count > 0;

        public int HeldSeats { get; set; }

        public long QueuedItems { get; set; }

        /// <summary>Seats times the microseconds for which they were held, on the pool's virtual time.</summary>
        public long Usage { get; set; }
    }
}
