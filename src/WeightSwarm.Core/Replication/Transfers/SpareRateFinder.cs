namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>
/// Finds the rate that outsiders can have, in one direction, without slowing members down. The line's capacity is
/// unknown, so it measures the members' rate while outsiders get a minimum. It then raises the outsiders' limit for as
/// long as the members' rate stays the same. Rates are in bytes per second.
/// </summary>
public sealed class SpareRateFinder
{
    /// <summary>The lowest limit. It keeps outsiders' connections from timing out.</summary>
    public const int MinRate = 16_000;

    // The measurement is repeated, because a member that arrives later never gets to show how fast it could be.
    private const int ProbeSteps = 3, StepsPerProbe = 30;

    // Both kinds of peer pause between slices or requests.
    private const int MemberIdleSteps = 4, OutsiderIdleSteps = 10;

    private const int MinShareDivisor = 25, ToleranceDivisor = 12, NoiseRate = 8_000;

    private int _step, _membersIdle = MemberIdleSteps, _outsidersIdle = OutsiderIdleSteps;
    private long _limit, _members, _best;
    private (long Members, long Outsiders) _beforeProbe;

    /// <summary>Whether outsiders have had any traffic recently.</summary>
    public bool HasOutsiders => _outsidersIdle < OutsiderIdleSteps;

    /// <summary>Takes the rates of about the last second, and returns the outsiders' limit; 0 for none.</summary>
    public int Update(long members, long outsiders)
    {
        _membersIdle = members > 0 ? 0 : Math.Min(_membersIdle + 1, MemberIdleSteps);
        _outsidersIdle = outsiders > 0 ? 0 : Math.Min(_outsidersIdle + 1, OutsiderIdleSteps);
        _members = (_members + members) / 2;
        if (_membersIdle == MemberIdleSteps || !HasOutsiders) return _step = 0;

        var minimum = Math.Max(MinRate, _members / MinShareDivisor);
        if (_step == 0) _beforeProbe = (_members, outsiders);
        if (_step < ProbeSteps) _limit = 0;
        else if (_step == ProbeSteps) _limit = IsSteady(_beforeProbe.Members) ? _beforeProbe.Outsiders * 2 / 3 : 0;
        // A rising rate also means that the members can use more. A limit that is not used must not grow.
        else _limit = IsSteady(_best) ? Math.Min(_limit * 3 / 2, 2 * outsiders + minimum) : _limit / 2;

        // With outsiders at the minimum, they are not the cause of a lower rate.
        _best = _step <= ProbeSteps || _limit <= minimum ? _members : Math.Max(_best, _members);
        _limit = Math.Clamp(_limit, minimum, int.MaxValue);
        _step = (_step + 1) % StepsPerProbe;
        return (int)_limit;
    }

    private bool IsSteady(long earlier) => Math.Abs(_members - earlier) <= earlier / ToleranceDivisor + NoiseRate;
}
