using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Makes one file of identical ones that lie in a donation twice: they were fetched side by side, or by an earlier
/// version. Both are read from the disk first, so that a good one never gives way to one that has rotted; and a name
/// changes its file in one rename, so that no crash leaves a model without it.
/// </summary>
internal sealed partial class FileMerger(
    CustodyTable table, IdenticalFiles identical, ModelTorrents torrents, DonationLedger ledger, FetchQueue queue,
    WorkGate gate, Func<IScrubReader> readers, ILogger<FileMerger> log)
{
    private bool _isReading;

    /// <summary>
    /// Begins with one model of which more is held than at the last look. What it has twice comes back as
    /// <see cref="FetchQueue.Compared"/>.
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

    /// <summary>The files were read: those that are still as they were then become one.</summary>
    public async Task ComparedAsync(FetchQueue.Compared compared, CancellationToken stopping)
    {
        _isReading = false;
        var custody = compared.Custody;
        // The engine has to let go of the files, and would drop pieces that are on their way.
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
        // The one with the most names stays: it would not be freed anyway.
        var (kept, keptWas) = alike.Where(other => other.IsHeld).Select(other => (File: other, Facts: other.Look()))
            .OrderByDescending(other => other.Facts?.Links).ThenBy(other => other.File.Custody == file.Custody)
            .FirstOrDefault();
        if (keptWas is null || file.Look() is not { } own || own.Inode == keptWas.Inode) return null;
        try
        {
            if (HaveSameBytes(file, kept, cancellation)) return new Duplicate(file, kept, keptWas);
            LogApart(file.Path, kept.Path, "they differ, so one is damaged: `weightswarm verify` mends it");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogApart(file.Path, kept.Path, e.Message);
        }
        catch (OperationCanceledException)
        {
            // After the pause it begins anew.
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

    /// <summary>Answers the bytes that lie there once less.</summary>
    private long Merge(Duplicate pair)
    {
        var (spare, link) = (pair.Spare.Path, SliceEraser.ScratchIn(pair.Spare.Custody.SaveFolder));
        try
        {
            File.Delete(link);
            if (!HardLink.TryMake(pair.Kept.Path, link, pair.Kept.Layout.Bytes))
                throw new IOException("their volume makes no hard link");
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

    [LoggerMessage(2510, LogLevel.Information, "{Model}: {Bytes} bytes that lay here twice are stored once")]
    private partial void LogMerged(string model, long bytes);

    [LoggerMessage(2511, LogLevel.Warning, "{File} and {Other} stay two files: {Problem}")]
    private partial void LogApart(string file, string other, string problem);
}
