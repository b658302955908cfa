using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>Chooses the error of a download from strangers.</summary>
internal static class CommitErrors
{
    private const long MaxPlausibleBytes = 16 << 20;

    /// <summary>Finds a fault of this machine that kept a file out of the folder.</summary>
    public static CommandException? FindLocal(IReadOnlyList<RemoteSource> sources) => sources
        .FirstOrDefault(source => source is { Error: not null, IsRefuted: false, Pending.Count: > 0 }
            && !MayHaveInflatedSizes(source))?.Error;

    /// <summary>Explains why no wanted file has arrived.</summary>
    public static CommandException ExplainEmpty(
        NameQuery query, IReadOnlyList<RemoteSource> sources, CommitCoverage found, CommandException? searchError)
    {
        if (sources.Count == 0 && searchError is not null) return searchError;
        if (found.Files.IsEmpty) return MissingFiles.ExplainNoMatch(query, found);
        if (sources.FirstOrDefault(source => source is { Error: not null, IsRefuted: false })?.Error is { } error)
            return error;
        if (sources.Any(source => source.IsUseful))
            return new CommandException(
                ErrorCode.NoSeeder,
                $"no holder of {query.Repository} is sending data; run the same command again later to resume");
        return new CommandException(
            ErrorCode.VerificationFailed,
            $"every copy of {query.Repository} that was found differs from the commit {query.Commit}, and was " +
            "deleted; try again later, when another holder may be online");
    }

    // Only the size of a Git LFS file is proved before it arrives.
    private static bool MayHaveInflatedSizes(RemoteSource source) =>
        source.Error?.ExitCode == ExitCode.NoSpace && source.ClaimedBytes > MaxPlausibleBytes
        && source.ClaimedBytes > source.Pending.Values.Where(match => match.IsPointer).Sum(match => match.File.Bytes);
}
