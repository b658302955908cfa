namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>Decides how long a download from strangers goes on while nothing arrives.</summary>
/// <param name="Timeout">The user's limit; null for the defaults.</param>
internal sealed record WaitPolicy(TimeSpan? Timeout)
{
    private static readonly TimeSpan _absence = TimeSpan.FromMinutes(15), _refusal = TimeSpan.FromSeconds(60),
        _slowAnswer = TimeSpan.FromMinutes(3);

    public bool WaitsFor(RemoteSource source, TimeSpan idle, TimeSpan now)
    {
        if (!source.IsUseful) return false;
        var mayReturn = !source.IsRefuted && (source.HasSent || source.WasOffline);
        var limit = Timeout ?? (mayReturn ? _absence : _refusal);
        if (idle < limit) return true;
        // Liars must not use up an honest copy's time, nor prolong the wait for ever with new addresses.
        var isOwedTime = source.IsOnline && now - (source.FirstTurn ?? now) < limit;
        return isOwedTime && idle - _absence < limit;
    }

    public bool WaitsForSlowAddress(TimeSpan idle) => idle < (Timeout ?? _slowAnswer);

    /// <summary>Whether to wait for files that no copy lists. Any one reason alone is too common.</summary>
    public bool WaitsForUnlisted(bool hasSilentAddress, bool areNeeded, TimeSpan idle)
    {
        bool[] reasons = [Timeout is not null, hasSilentAddress, areNeeded];
        return reasons.Count(holds => holds) >= 2 && idle < (Timeout ?? _absence);
    }
}
