namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>Decides how long a download from strangers goes on while nothing arrives.</summary>
/// <param name="Timeout">The user's limit; null for the defaults.</param>
internal sealed record WaitPolicy(TimeSpan? Timeout)
{
    private static readonly TimeSpan _absence = TimeSpan.FromMinutes(15), _refusal = TimeSpan.FromSeconds(60),
        _slowAnswer = TimeSpan.FromMinutes(3);

    public bool WaitsFor(CopyOffer offer, TimeSpan idle, TimeSpan now)
    {
        if (!offer.IsUseful) return false;
        var mayReturn = !offer.IsRefuted && (offer.HasSent || offer.WasOffline);
        var limit = Timeout ?? (mayReturn ? _absence : _refusal);
        if (idle < limit) return true;
        // Liars must not use up an honest copy's time, nor prolong the wait for ever with new addresses.
        var isOwedTime = offer.IsOnline && now - (offer.FirstTurn ?? now) < limit;
        return isOwedTime && idle - _absence < limit;
    }

    public bool WaitsForSlowAddress(TimeSpan idle) => idle < (Timeout ?? _slowAnswer);

    /// <summary>Whether to wait for files that no copy offers. Any one reason alone is too common.</summary>
    public bool WaitsForUnoffered(bool hasSilentAddress, bool areNeeded, TimeSpan idle)
    {
        bool[] reasons = [Timeout is not null, hasSilentAddress, areNeeded];
        return reasons.Count(holds => holds) >= 2 && idle < (Timeout ?? _absence);
    }
}
