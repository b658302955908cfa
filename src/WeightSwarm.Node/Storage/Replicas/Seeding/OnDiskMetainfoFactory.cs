using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Creates the <see cref="OnDiskMetainfo"/> from which the torrent engine loads a model on demand. The piece hashes are
/// not read until then.
/// </summary>
internal static class OnDiskMetainfoFactory
{
    // The functions read the replica's current metadata, because its .torrent can be replaced by an equivalent one.
    public static OnDiskMetainfo DescribeHybrid(LocalReplica replica, StoredMetainfoCache stored) => Describe(
        replica.Content.Metainfo, replica.Entry.ModelId.ToString(), ToHex(replica.Content.Metainfo.InfoHashV1),
        // The engine checks the piece layers itself, and ignores the file's trackers and web seeds.
        () => replica.Content is { Metainfo.HasHashes: false } content
            ? stored.ReadBytes(content.Entry.MetainfoHash) : replica.Content.Metainfo.ToEngineBytes());

    public static OnDiskMetainfo DescribeVersion1(LocalReplica replica)
    {
        var key = ToHex(replica.Content.Metainfo.GetVersion1InfoHash());
        return Describe(replica.Content.Metainfo, key, key, () => replica.Content.Metainfo.ToVersion1Bytes());
    }

    /// <summary>Whether each file is long enough for its held and trashed slices, and each empty file exists.</summary>
    public static bool HasAllFiles(LocalReplica replica)
    {
        try
        {
            return replica.Folders.All(folder => folder.Disk.Run(() => folder.Files.All.All(file =>
            {
                if (GetNeededBytes(replica, folder, file) is not { } needed) return true;
                var path = Path.Combine(folder.SaveFolder, replica.Content.Metainfo.Name, file.Path);
                return DiskFiles.ReadStamp(path) is { Kind: FileKind.File } found && found.Bytes >= needed;
            })));
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return false;
        }
    }

    /// <summary>Returns the length that a file must have in a folder; null if it need not exist there.</summary>
    private static long? GetNeededBytes(LocalReplica replica, ReplicaFolder folder, StoredModelFile file)
    {
        if (file.Pieces == 0) return 0;
        foreach (var slice in replica.Entry.GetSlices(file.FirstPiece, file.Pieces).Reverse())
            if (replica[slice] is SliceState.Held or SliceState.Trash && replica.GetFolder(slice) == folder
                && replica.Entry.GetPieceRange(slice) is var (first, count))
                return folder.Files.GetOffset(file, first + count);
        return null;
    }

    private static OnDiskMetainfo Describe(Metainfo metainfo, string key, string infoHashV1, Func<byte[]> read) =>
        new(key, infoHashV1, metainfo.PieceLength, metainfo.Files.Select(file => file.Pieces).ToArray(), read);

    private static string ToHex(ImmutableArray<byte> hash) => Convert.ToHexStringLower(hash.AsSpan());
}
