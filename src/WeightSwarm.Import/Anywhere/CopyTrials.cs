using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere;

/// <summary>Downloads copies of a commit, each torrent into a folder of its own.</summary>
public interface ICopyDownload<T>
{
    /// <summary>The bytes of the current attempt so far; null while it is not waiting for other nodes.</summary>
    long? ReceivedBytes { get; }

    /// <summary>Downloads and verifies a copy, resuming its torrent. Keeps the data if it fails.</summary>
    Task<T> RunAsync(FoundCopy copy, IReadOnlyList<IPEndPoint> seeders, CancellationToken cancellation);

    /// <summary>Deletes what is left of the download of a torrent.</summary>
    Task DiscardAsync(Hash256 torrent);
}

/// <summary>
/// Tries the copies of a commit until one is verified. A proof does not cover piece hashes, so a false torrent shows
/// only once it has arrived, and its seeder could put that off for ever. A slow copy therefore yields to the others.
/// </summary>
public sealed class CopyTrials<T>(ICopyDownload<T> download, TimeSpan trialTime, TimeProvider time)
{
    // Bytes per second that a copy must keep up in each round. The last gives up only a stalled download.
    private static readonly long[] _minRates = [1_000_000, 30_000, 1];

    /// <summary>Returns the result of the first copy that succeeds, and deletes the others' data.</summary>
    /// <exception cref="CommandException">Every copy failed, or the user cancelled the job.</exception>
    public async Task<T> RunAsync(IReadOnlyList<FoundCopy> copies, CancellationToken cancellation)
    {
        var (left, errors) = (copies.ToList(), new List<CommandException>());
        var unrefuted = copies.ToList();
        var seeders = copies.ToLookup(copy => copy.Commit.ModelId, copy => copy.Seeder);
        foreach (var minRate in _minRates)
            for (var round = left.ToList(); round.Find(left.Contains) is { } copy; round.Remove(copy))
            {
                var id = copy.Commit.ModelId;
                try
                {
                    var result = await TryAsync(copy, [.. seeders[id].Distinct()], left, minRate, cancellation);
                    foreach (var torrent in seeders) await download.DiscardAsync(torrent.Key);
                    return result;
                }
                catch (TimeoutException)
                {
                    // All holders of a torrent seed it together, so it is as slow for the others.
                    if (download.ReceivedBytes > 0) round.RemoveAll(other => other.Commit.ModelId == id);
                }
                catch (CommandException e) when (!EndsSearch(e))
                {
                    errors.Add(e);
                    left.RemoveAll(other => WouldFailToo(other, copy, e));
                    if (IsForgery(e)) unrefuted.RemoveAll(other => WouldFailToo(other, copy, e));
                    // A false file list may come with an honest torrent, whose data another copy needs.
                    if (!unrefuted.Exists(other => other.Commit.ModelId == id)) await download.DiscardAsync(id);
                }
            }
        throw errors.Find(error => !IsForgery(error)) ?? CreateError(copies[0].Commit, isStalled: left.Count > 0);
    }

    private static bool IsForgery(CommandException error) => error.Code == ErrorCode.VerificationFailed;

    // A false answer can cause most errors, even a lack of space or a conflict with a file in the target folder.
    private static bool EndsSearch(CommandException error) =>
        error.Code is ErrorCode.Cancelled or ErrorCode.Stopped or ErrorCode.Busy or ErrorCode.NetworkChanged;

    private static bool WouldFailToo(FoundCopy other, FoundCopy failed, CommandException error)
    {
        if (other.Commit.ModelId != failed.Commit.ModelId) return false;
        if (error.Code == ErrorCode.NoMetainfo) return other.Holder.Equals(failed.Holder);
        return other.Commit.ManifestHash == failed.Commit.ManifestHash
            && other.Commit.Entry.ManifestHash == failed.Commit.Entry.ManifestHash;
    }

    private static CommandException CreateError(ModelCommit commit, bool isStalled) => isStalled
        ? new(
            CommandExitCode.Incomplete, ErrorCode.NoSeeder,
            $"no holder of {commit.Model} is sending data; run the same command again later to resume")
        : new(
            CommandExitCode.VerificationFailed, ErrorCode.VerificationFailed,
            $"every copy of {commit.Model} that was found differs from the commit {commit.Revision}, and was " +
            "deleted; try again later, when another holder may be online");

    /// <exception cref="TimeoutException">The copy is too slow, and another could be faster.</exception>
    private async Task<T> TryAsync(
        FoundCopy copy, IReadOnlyList<IPEndPoint> seeders, List<FoundCopy> left, long minRate,
        CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var attempt = download.RunAsync(copy, seeders, stop.Token);
        var hasOtherTorrent = left.Exists(other => other.Commit.ModelId != copy.Commit.ModelId);
        long? before = 0;
        while (await Task.WhenAny(attempt, Task.Delay(trialTime, time, CancellationToken.None)) != attempt)
        {
            var received = download.ReceivedBytes;
            // Before the first byte, the holder may be dragging out the metadata, which another one has too.
            var hasAlternative = hasOtherTorrent || (received == 0 && left.Count > 1 && minRate != _minRates[^1]);
            if (hasAlternative && received - before < minRate * trialTime.TotalSeconds) await stop.CancelAsync();
            before = received;
        }
        try
        {
            return await attempt;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException();
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            throw new CommandException(CommandExitCode.Failure, ErrorCode.Disk, e.Message);
        }
    }
}
