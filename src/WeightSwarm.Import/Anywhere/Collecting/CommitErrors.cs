using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>Chooses the error of a download from strangers.</summary>
internal static class CommitErrors
{
    private const long MaxPlausibleBytes = 16 << 20;

    /// <summary>Finds a fault of this machine that kept a file out of the folder.</summary>
    public static CommandException? FindLocal(IReadOnlyList<CopyOffer> offers) => offers
        .FirstOrDefault(offer => offer is { Error: not null, IsRefuted: false, Pending.Count: > 0 }
            && !MayHaveInflatedSizes(offer))?.Error;

    /// <summary>Explains why no wanted file has arrived.</summary>
    public static CommandException ExplainEmpty(
        NameQuery query, IReadOnlyList<CopyOffer> offers, CommitCoverage found, CommandException? searchError)
    {
        if (offers.Count == 0 && searchError is not null) return searchError;
        if (found.Files.IsEmpty) return MissingFiles.ExplainNoMatch(query, found);
        if (offers.FirstOrDefault(offer => offer is { Error: not null, IsRefuted: false })?.Error is { } error)
            return error;
        if (offers.Any(offer => offer.IsUseful))
            return new CommandException(
                ErrorCode.NoSeeder,
                $"no holder of {query.Repository} is sending data; run the same command again later to resume");
        return new CommandException(
            ErrorCode.VerificationFailed,
            $"every copy of {query.Repository} that was found differs from the commit {query.Commit}, and was " +
            "deleted; try again later, when another holder may be online");
    }

    // Only the size of a Git LFS file is proved before it arrives.
    private static bool MayHaveInflatedSizes(CopyOffer offer) =>
        offer.Error?.ExitCode == ExitCode.NoSpace && offer.ClaimedBytes > MaxPlausibleBytes
        && offer.ClaimedBytes > offer.Pending.Values.Where(match => match.IsPointer).Sum(match => match.File.Bytes);
}
