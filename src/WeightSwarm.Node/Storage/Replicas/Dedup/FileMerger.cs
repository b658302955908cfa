using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Replaces identical files in a donation with hard links; duplicates come from concurrent fetches or earlier versions.
/// Both files are compared on disk first, so a good file is never replaced by a corrupt one. The replacement is a
/// single rename, so a crash never leaves a model without the file.
/// </summary>
internal sealed partial class FileMerger(
    CustodyTable table, IdenticalFiles identical, ModelTorrents torrents, DonationLedger ledger, FetchQueue queue,
    WorkGate gate, Func<IScrubReader> readers, ILogger<FileMerger> log)
{
    private bool _isReading;

    /// <summary>
    /// Starts comparing the files of one model that has gained slices since its last check. The duplicates are queued
    /// as <see cref="FetchQueue.Compared"/>.
    /// </summary>
    public void Update(CancellationToken stopping)
    {
        if (_isReading || gate.IsPaused) return;
        var custody = table.Models.Values.FirstOrDefault(c => !c.InPlace && !c.IsBusy && !c.IsMerged);
        if (custody is null) return;
        custody.IsMerged = true;
        var files = identical.Like(DonatedFile.Of(custody).Where(file => file.IsHeld))
            .Where(file => file.Alike.Count > 1).ToList();
        if (files.Count == 0) return;
        _isReading = true;
        queue.Begin(async () =>
        {
            using var moving = CancellationTokenSource.CreateLinkedTokenSource(stopping, gate.Moving);
            using var thread = new ReadingThread("merge", idle: true);
            var found = await thread.RunAsync(
                () => files.Select(file => Compare(file.File, file.Alike, moving.Token)).OfType<Duplicate>().ToList());
            return new FetchQueue.Compared(custody, found, IsWhole: !moving.IsCancellationRequested);
        });
    }

    /// <summary>Links the duplicates that are unchanged since they were compared.</summary>
    public async Task ComparedAsync(FetchQueue.Compared compared, CancellationToken stopping)
    {
        _isReading = false;
        var custody = compared.Custody;
        // Merging closes the files in the engine, which would drop in-flight pieces.
        if (custody.IsBusy || !compared.IsWhole) custody.IsMerged = false;
        if (custody.IsBusy || custody.Stopped || !table.Has(custody) || compared.Found.Count == 0) return;
        await torrents.CloseAsync(custody, stopping);
        var freed = await Task.Run(() => compared.Found.Where(IsStillSo).Sum(Merge), stopping);
        await torrents.ReturnAsync(custody, custody.PiecesHere(), stopping);
        await ledger.RecountAsync(custody.Donation!.Value, stopping);
        if (freed > 0) LogMerged(custody.Entry.Model, freed);
    }

    private Duplicate? Compare(DonatedFile file, IReadOnlyList<DonatedFile> alike, CancellationToken cancellation)
    {
        // Keep the file with the most links, which would not be freed anyway.
        var (kept, keptWas) = alike.Where(other => other.IsHeld).Select(other => (File: other, Facts: other.Look()))
            .OrderByDescending(other => other.Facts?.Links).ThenBy(other => other.File.Custody == file.Custody)
            .FirstOrDefault();
        if (keptWas is null || file.Look() is not { } own || own.Inode == keptWas.Inode) return null;
        try
        {
            if (HaveSameBytes(file, kept, cancellation)) return new Duplicate(file, kept, keptWas);
            LogApart(file.Path, kept.Path, "they differ, so one is damaged: run `weightswarm verify` to repair it");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogApart(file.Path, kept.Path, e.Message);
        }
        catch (OperationCanceledException)
        {
            // The comparison restarts after the pause.
        }
        return null;
    }

    private bool HaveSameBytes(DonatedFile one, DonatedFile other, CancellationToken cancellation)
    {
        using var left = readers().Open(one.Path, followLinks: false);
        using var right = readers().Open(other.Path, followLinks: false);
        for (long offset = 0; offset < one.Layout.Bytes; offset += DiskReader.BlockBytes)
        {
            cancellation.ThrowIfCancellationRequested();
            var bytes = (int)Math.Min(DiskReader.BlockBytes, one.Layout.Bytes - offset);
            var block = left.Read(offset, bytes);
            if (block.Length < bytes || !block.SequenceEqual(right.Read(offset, bytes))) return false;
        }
        return true;
    }

    private bool IsStillSo(Duplicate pair) => table.Has(pair.Kept.Custody) && pair.Spare.IsHeld && pair.Kept.IsHeld
        && pair.Kept.Look() is { } now && (now.Inode, now.ModifiedNs) == (pair.KeptWas.Inode, pair.KeptWas.ModifiedNs);

    /// <summary>Replaces a duplicate with a hard link, and returns the bytes saved.</summary>
    private long Merge(Duplicate pair)
    {
        var (spare, link) = (pair.Spare.Path, SliceEraser.ScratchIn(pair.Spare.Custody.SaveFolder));
        try
        {
            File.Delete(link);
            if (!HardLink.TryMake(pair.Kept.Path, link, pair.Kept.Layout.Bytes))
                throw new IOException("their volume does not support hard links");
            File.Move(link, spare, overwrite: true);
            Durable.FlushFolder(Path.GetDirectoryName(spare)!);
            return pair.Spare.Layout.Bytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogApart(spare, pair.Kept.Path, e.Message);
            return 0;
        }
    }

    [LoggerMessage(2510, LogLevel.Information, "{Model}: deduplicated {Bytes} bytes")]
    private partial void LogMerged(string model, long bytes);

    [LoggerMessage(2511, LogLevel.Warning, "{File} and {Other} were not deduplicated: {Problem}")]
    private partial void LogApart(string file, string other, string problem);
}
