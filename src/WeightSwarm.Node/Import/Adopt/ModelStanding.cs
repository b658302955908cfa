using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>How well the network has a model that is on this machine.</summary>
internal enum Standing
{
    /// <summary>Nobody has it, or not all of it.</summary>
    Missing,
    /// <summary>There are fewer copies than wanted.</summary>
    Few,
    /// <summary>There are enough.</summary>
    Safe,
    /// <summary>This node shares it.</summary>
    Shared,
    /// <summary>This node shares it, and a curator has not accepted it yet.</summary>
    Proposed,
    /// <summary>It is catalogued, and other nodes watch over it.</summary>
    Unknown,
}

/// <summary>How the network stands with one model.</summary>
/// <param name="Standing">In one word.</param>
/// <param name="Entry">The catalogued model that it is, or is a part of; null: there is none.</param>
/// <param name="Copies">Counted, of the slice that has the fewest.</param>
/// <param name="Target">Wanted.</param>
/// <param name="IsPart">The catalogued model has more files than are here.</param>
/// <param name="IsTooSmall">That part is less than one slice.</param>
internal sealed record ModelStanding(
    Standing Standing, Entry? Entry, int Copies, int Target, bool IsPart, bool IsTooSmall);
