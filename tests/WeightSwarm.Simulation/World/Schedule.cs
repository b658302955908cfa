using System.Numerics;

namespace WeightSwarm.Simulation.World;

/// <summary>An event in virtual time. An instance can be scheduled only once at a time.</summary>
internal abstract class SimEvent
{
    internal SimEvent? Next { get; set; }
    internal long AtMs { get; set; }

    /// <summary>Order among simultaneous events, lowest first. Only ticks have a rank, so they run first.</summary>
    public virtual int Rank => int.MaxValue;

    public abstract void Run();
}

/// <summary>
/// Event queue in virtual time. Simultaneous events run in scheduling order, after that moment's ticks. Near events are
/// kept in a timing wheel with one slot per millisecond, for cheap insertion and removal. Distant events wait in a heap
/// and move to the wheel before anything else can be scheduled for their slot.
/// </summary>
internal sealed class Schedule
{
    private const int Slots = 1 << 14, Mask = Slots - 1;

    private readonly Slot[] _slots = new Slot[Slots];
    private readonly ulong[] _used = new ulong[Slots / 64];
    private readonly PriorityQueue<SimEvent, (long AtMs, long Order)> _far = new();
    private long _order;
    private int _near;

    /// <summary>Linked list of the events due at one moment.</summary>
    private struct Slot
    {
        public SimEvent? First { get; set; }
        public SimEvent? Last { get; set; }
    }

    /// <summary>Milliseconds since the simulation started.</summary>
    public long NowMs { get; private set; }

    /// <summary>Number of scheduled events.</summary>
    public int Count => _near + _far.Count;

    public void In(long ms, Action action) => At(NowMs + Math.Max(0, ms), new ActionEvent(action));

    public void At(long ms, SimEvent due)
    {
        due.AtMs = Math.Max(NowMs, ms);
        if (due.AtMs - NowMs < Slots) AddToWheel(due);
        else _far.Enqueue(due, (due.AtMs, _order++));
    }

    /// <summary>
    /// Runs the next event due by the given time. If there is none, advances to that time and returns false.
    /// </summary>
    public bool Step(long untilMs)
    {
        var next = GetNextMs();
        if (next > untilMs)
        {
            if (untilMs > NowMs) Advance(untilMs);
            return false;
        }
        if (next > NowMs) Advance(next);
        Dequeue((int)(next & Mask)).Run();
        return true;
    }

    private void Advance(long toMs)
    {
        NowMs = toMs;
        while (_far.TryPeek(out var due, out var when) && when.AtMs - NowMs < Slots)
        {
            _far.Dequeue();
            AddToWheel(due);
        }
    }

    private void AddToWheel(SimEvent due)
    {
        var number = (int)(due.AtMs & Mask);
        ref var slot = ref _slots[number];
        _used[number >> 6] |= 1UL << number;
        _near++;
        if (due.Rank < int.MaxValue && slot.First is not null)
        {
            InsertByRank(due, ref slot);
            return;
        }
        if (slot.Last is { } last) last.Next = due;
        else slot.First = due;
        slot.Last = due;
    }

    private static void InsertByRank(SimEvent due, ref Slot slot)
    {
        SimEvent? before = null;
        for (var at = slot.First; at is not null && at.Rank <= due.Rank; at = at.Next) before = at;
        due.Next = before is null ? slot.First : before.Next;
        if (before is null) slot.First = due;
        else before.Next = due;
        if (due.Next is null) slot.Last = due;
    }

    private SimEvent Dequeue(int number)
    {
        ref var slot = ref _slots[number];
        var due = slot.First!;
        slot.First = due.Next;
        due.Next = null;
        _near--;
        if (slot.First is not null) return due;
        slot.Last = null;
        _used[number >> 6] &= ~(1UL << number);
        return due;
    }

    private long GetNextMs()
    {
        if (_near == 0) return _far.TryPeek(out _, out var when) ? when.AtMs : long.MaxValue;
        var from = (int)(NowMs & Mask);
        var word = _used[from >> 6] & ulong.MaxValue << from;
        for (var at = from >> 6; ; word = _used[at = (at + 1) % _used.Length])
        {
            if (word == 0) continue;
            var slot = at << 6 | BitOperations.TrailingZeroCount(word);
            return NowMs + (slot - from & Mask);
        }
    }

    private sealed class ActionEvent(Action action) : SimEvent
    {
        public override void Run() => action();
    }
}
