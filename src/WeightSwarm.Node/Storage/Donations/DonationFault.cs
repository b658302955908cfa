namespace WeightSwarm.Node.Storage.Donations;

/// <summary>What kind of thing keeps a donation from being used.</summary>
internal enum DonationCause
{
    /// <summary>The folder is not there, its volume does not answer, or another one is in its place.</summary>
    Away,
    /// <summary>Its volume is mounted read-only.</summary>
    ReadOnly,
    /// <summary>This process may not write there.</summary>
    NotPermitted,
    /// <summary>What lies in it cannot be read.</summary>
    Unreadable,
    /// <summary>Its disk failed, and it is drained.</summary>
    Failing,
    /// <summary>Its volume refused a write a while ago.</summary>
    Resting,
    /// <summary>Its file system gives files more than is written.</summary>
    Unsuited,
}

/// <summary>Why a donation cannot be used as it should be.</summary>
/// <param name="Cause">In one word.</param>
/// <param name="What">What is wrong, in words that go on behind a colon.</param>
/// <param name="Remedy">What its owner can do, likewise, with commands in backticks; empty: nothing.</param>
internal sealed record DonationFault(DonationCause Cause, string What, string Remedy)
{
    /// <summary>What and remedy in one.</summary>
    public override string ToString() => Remedy.Length == 0 ? What : $"{What}: {Remedy}";
}
