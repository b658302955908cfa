using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>
/// Repeats a job's download until no absent holder has a missing file, because publishing is permanent. Between two
/// downloads it only searches, so it reserves no space and lets the disk sleep.
/// </summary>
internal sealed class CommitJobLoop(CommitOffers offers, TimeProvider time)
{
    private static readonly TimeSpan _firstSearch = TimeSpan.FromSeconds(20), _maxSearch = TimeSpan.FromMinutes(5);

    // For holders that answer but do not send. Each download begins by hashing the folder.
    private static readonly TimeSpan _firstRetry = TimeSpan.FromMinutes(2), _maxRetry = TimeSpan.FromHours(6);

    // Anyone can list files and leave.
    private static readonly TimeSpan _maxWaitForListed = TimeSpan.FromDays(1);

    private long? _waitingSince;

    /// <summary>Lists the usable copies; empty if there are none or the search fails.</summary>
    public required Func<CancellationToken, Task<List<FoundCopy>>> Search { get; init; }

    /// <summary>Runs a <see cref="CommitDownloader"/>.</summary>
    public required Func<List<FoundCopy>, CancellationToken, Task<CollectedCommit>> Download { get; init; }

    /// <summary>Receives the files that are waited for.</summary>
    public required Action<IReadOnlyCollection<string>> OnWaiting { get; init; }

    private bool WaitsForListed => _waitingSince is not { } since || time.GetElapsedTime(since) < _maxWaitForListed;

    /// <exception cref="CommandException">Nothing has arrived or is expected, or this node cannot store it.</exception>
    public async Task<CollectedCommit> RunAsync(List<FoundCopy> copies, CancellationToken cancellation)
    {
        for (var retry = _firstRetry; ; retry = Backoff.Next(retry, _maxRetry))
        {
            offers.Record(copies.Select(CommitOffer.From));
            List<FoundCopy>? next;
            CollectedCommit collected;
            try
            {
                collected = await Download(copies, cancellation);
            }
            catch (CommandException e) when (!IsLocalFault(e))
            {
                next = await WaitAsync([], copies, retry, cancellation);
                if (next is null)
                {
                    // A later command must not wait for these holders.
                    offers.Clear();
                    throw;
                }
                copies = next;
                continue;
            }
            next = await WaitAsync([.. collected.Files.Select(file => file.Path)], copies, retry, cancellation);
            if (next is null) return collected;
            copies = next;
        }
    }

    private static bool IsLocalFault(CommandException error) => error.Code is ErrorCode.DonationReturned
        or ErrorCode.DonationGone or ErrorCode.NoRoom or ErrorCode.AddressRefused;

    private static (IPEndPoint Holder, string Key) Identify(FoundCopy copy) =>
        (copy.Holder, CommitOffer.From(copy).Key);

    /// <summary>Returns the copies for another download once one may succeed; null if no file is expected.</summary>
    private async Task<List<FoundCopy>?> WaitAsync(
        List<string> arrived, List<FoundCopy> tried, TimeSpan retry, CancellationToken cancellation)
    {
        if (offers.ListAwaited(arrived, isAbsent: _ => true).Count == 0) return null;
        var started = time.GetTimestamp();
        _waitingSince ??= started;
        // The copies that have answered every search since before the download, and so have had their chance.
        var present = tried.Select(Identify).ToHashSet();
        for (var delay = _firstSearch; ; delay = Backoff.Next(delay, _maxSearch))
        {
            var copies = await Search(cancellation);
            present.IntersectWith(copies.Select(Identify));
            var awaited = offers.ListAwaited(arrived, key => WaitsForListed && present.All(one => one.Key != key));
            if (awaited.Count == 0) return null;
            var useful = copies.Where(copy => copy.Coverage.Files.Any(file => awaited.Contains(file.Path)))
                .Select(Identify).Where(one => !offers.IsRefuted(one.Key));
            var isRetryDue = time.GetElapsedTime(started) >= retry;
            if (useful.Any(one => isRetryDue || !present.Contains(one))) return copies;
            OnWaiting(awaited);
            await Task.Delay(delay, time, cancellation);
        }
    }
}
