using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Offline;

/// <summary>
/// Writes a model in the layout of a donated folder, for <c>restore --archive</c>. The signed entry and the network id
/// are left out, because either can let the finder of the disk join the network.
/// </summary>
public sealed class ShelfCopyWriter(string shelf, ModelContent content, byte[]? proof)
{
    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly string _folder = DonationStructure.GetModelFolder(shelf, content.Entry.ModelId);

    /// <summary>The folder of the model's own files.</summary>
    public string DataFolder => Path.Combine(_folder, content.Metainfo.Name);

    /// <summary>Writes the metadata, and calls <paramref name="restore"/> to fill <see cref="DataFolder"/>.</summary>
    /// <exception cref="CommandException">The shelf is a donated folder.</exception>
    public async Task<RestoreOutcome> WriteAsync(Func<Task<RestoreOutcome>> restore)
    {
        if (File.Exists(DonationMarkerFile.GetPath(shelf)))
            throw CommandException.Usage(
                ErrorCode.BadPath,
                $"{shelf} is a donated folder, whose node may delete models there; choose another folder");
        var isNew = !Directory.Exists(_folder);
        try
        {
            // An interrupted copy is then listed by name, as partial.
            if (isNew) WriteMetadata();
            var outcome = await restore();
            if (!WouldLoseProof()) WriteMetadata();
            return outcome;
        }
        catch when (isNew)
        {
            if (Directory.Exists(_folder) && !Directory.Exists(DataFolder)) Directory.Delete(_folder, recursive: true);
            throw;
        }
    }

    private bool WouldLoseProof()
    {
        var stored = new RecoverableModel(content.Entry.ModelId, [_folder]);
        return proof is null && stored.Load().Content?.Entry is { } entry
            && entry.ProofHash != content.Entry.ProofHash && stored.ReadProof(entry) is not null;
    }

    private void WriteMetadata()
    {
        var folder = DonationStructure.GetMetadataFolder(_folder, content.Metainfo.Name);
        Directory.CreateDirectory(folder);
        // The entry must name this .torrent, which lacks any trackers and comments of the catalogued one.
        var torrent = content.Metainfo.ToEngineBytes();
        var entry = content.Entry with { MetainfoHash = Hash256.Compute(torrent), MetainfoBytes = torrent.Length };
        foreach (var (name, bytes) in RecoveryMetadataFiles.Render(
            content with { Entry = entry }, ModelDiskLayout.CreateWhole(content.Metainfo), torrent, proof, null))
            Update(Path.Combine(folder, name), bytes);
        Update(DonationStructure.GetReadmePath(shelf), Encoding.UTF8.GetBytes(RecoveryInstructions.Donation));
        foreach (var parent in new[] { _folder, DonationStructure.GetModelsFolder(shelf), shelf })
            FileFlusher.FlushFolder(parent);
    }

    private static void Update(string path, byte[] bytes)
    {
        if (!BoundedFileReader.HasContent(path, bytes)) AtomicFile.Write(path, bytes, Mode0644, replace: true);
    }
}
