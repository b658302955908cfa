using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Anywhere.Collecting;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>
/// Repeats a job's download until no absent holder has a missing file, because publishing is permanent. Between two
/// downloads it only searches, so it reserves no space and lets the disk sleep.
/// </summary>
internal sealed class CommitJobLoop(SourceJournal journal, TimeProvider time)
{
    // One file may take longer than any limit. A liar must send this much to prolong the wait.
    private const long MinAdvanceBytes = 1 << 30;

    private static readonly TimeSpan _firstSearch = TimeSpan.FromSeconds(20), _maxSearch = TimeSpan.FromMinutes(5);

    // For holders that answer but do not send. Each download begins by hashing the folder.
    private static readonly TimeSpan _firstRetry = TimeSpan.FromMinutes(2), _maxRetry = TimeSpan.FromHours(6);

    // Anyone can list a lost file, send a byte and leave, and the files that have arrived have no copies meanwhile.
    private static readonly TimeSpan _maxWaitForDispensable = TimeSpan.FromHours(1),
        _maxWaitForListed = TimeSpan.FromDays(1), _maxWaitForSender = TimeSpan.FromDays(30);

    /// <summary>Lists the usable copies; empty if there are none or the search fails.</summary>
    public required Func<CancellationToken, Task<List<FoundCopy>>> Search { get; init; }

    /// <summary>Runs a <see cref="CommitDownloader"/>.</summary>
    public required Func<List<FoundCopy>, CancellationToken, Task<CollectedCommit>> Download { get; init; }

    /// <summary>Receives the files that are waited for.</summary>
    public required Action<IReadOnlyCollection<string>> OnWaiting { get; init; }

    /// <exception cref="CommandException">Nothing has arrived or is expected, or this node cannot store it.</exception>
    public async Task<CollectedCommit> RunAsync(List<FoundCopy> copies, CancellationToken cancellation)
    {
        for (var retry = _firstRetry; ; retry = Backoff.Next(retry, _maxRetry))
        {
            journal.Record(copies.Select(SavedSource.From));
            List<FoundCopy>? next;
            CollectedCommit collected;
            try
            {
                collected = await Download(copies, cancellation);
            }
            catch (CommandException e) when (!IsLocalFault(e))
            {
                next = await WaitAsync(collected: null, copies, retry, cancellation);
                if (next is null)
                {
                    // A later command must not wait for these holders.
                    journal.Clear();
                    throw;
                }
                copies = next;
                continue;
            }
            next = await WaitAsync(collected, copies, retry, cancellation);
            if (next is null) return collected;
            copies = next;
        }
    }

    private static bool IsLocalFault(CommandException error) => error.Code is ErrorCode.DonationReturned
        or ErrorCode.DonationGone or ErrorCode.NoRoom or ErrorCode.AddressRefused;

    private static (IPEndPoint Holder, string Key) Identify(FoundCopy copy) =>
        (copy.Holder, SavedSource.From(copy).Key);

    // A model loads without its other quantisations, but those are worth the full wait.
    private static bool AreDispensable(HashSet<string> awaited, CollectedCommit? collected) =>
        collected is not null && !awaited.Any(ModelFileNames.MayBeWeights)
        && !MissingFiles.AreNeeded(collected.Coverage with { MissingWanted = [.. awaited] });

    /// <summary>Returns the copies for another download once one may succeed; null if no file is expected.</summary>
    private async Task<List<FoundCopy>?> WaitAsync(
        CollectedCommit? collected, List<FoundCopy> tried, TimeSpan retry, CancellationToken cancellation)
    {
        var arrived = collected?.Files.Select(file => file.Path).ToList() ?? [];
        if (journal.ListAwaited(arrived, isAbsent: _ => true).Count == 0) return null;
        var started = time.GetTimestamp();
        var since = journal.RecordWait(arrived.Count, collected?.FetchedBytes >= MinAdvanceBytes, time.GetUtcNow());
        // The copies that have answered every search since before the download, and so have had their chance.
        var present = tried.Select(Identify).ToHashSet();
        for (var delay = _firstSearch; ; delay = Backoff.Next(delay, _maxSearch))
        {
            var copies = await Search(cancellation);
            present.IntersectWith(copies.Select(Identify));
            var waited = time.GetUtcNow() - since;
            var awaited = journal.ListAwaited(
                arrived, key => waited < _maxWaitForListed && present.All(one => one.Key != key));
            var limit = AreDispensable(awaited, collected) ? _maxWaitForDispensable : _maxWaitForSender;
            if (awaited.Count == 0 || waited >= limit) return null;
            var useful = copies.Where(copy => copy.Coverage.Files.Any(file => awaited.Contains(file.Path)))
                .Select(Identify).Where(one => !journal.IsRefuted(one.Key));
            var isRetryDue = time.GetElapsedTime(started) >= retry;
            if (useful.Any(one => isRetryDue || !present.Contains(one))) return copies;
            OnWaiting(awaited);
            await Task.Delay(delay, time, cancellation);
        }
    }
}
