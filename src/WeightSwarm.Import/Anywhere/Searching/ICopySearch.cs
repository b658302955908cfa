using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>Searches for the copies of one commit, any number of times.</summary>
internal interface ICopySearch
{
    NameQuery Query { get; }

    /// <summary>Asks the known and the announced addresses, and reports each answer at once, on any thread.</summary>
    /// <exception cref="Platform.Runtime.CommandException">Nothing was found, or the DHT cannot be used.</exception>
    Task SearchAsync(IReadOnlyList<IPEndPoint> known, Action<HolderAnswer> report, CancellationToken cancellation);
}

/// <summary>How an address responded to a search.</summary>
internal enum HolderStatus
{
    /// <summary>The address listed its copies, which may be none.</summary>
    Answered,

    /// <summary>The address did not send its proofs in time, and gets longer in the next search.</summary>
    Slow,

    /// <summary>The address did not answer.</summary>
    Silent,
}

/// <summary>The proved copies at one address.</summary>
internal sealed record HolderAnswer(IPEndPoint Address, HolderStatus Status, IReadOnlyList<FoundCopy> Copies)
{
    /// <summary>The commits that it claims to have, if the query names none.</summary>
    public IReadOnlyList<CommitClaim> Claims { get; init; } = [];
}
