using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Offline;

/// <summary>
/// Writes a model in the layout of a donated folder, for <c>restore --archive</c>. The signed entry and the network id
/// are left out, because either can let the finder of the disk join the network.
/// </summary>
public sealed class ShelfCopyWriter(string shelf, ModelContent content, byte[]? proof, AttachedReader read)
{
    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly string _folder = DonationStructure.GetModelFolder(shelf, content.Entry.ModelId);

    /// <summary>The folder of the model's own files.</summary>
    public string DataFolder => Path.Combine(_folder, content.Metainfo.Name);

    /// <summary>The attached commits whose files the source could not supply.</summary>
    public List<string> OmittedCommits { get; } = [];

    private string MetadataFolder => DonationStructure.GetMetadataFolder(_folder, content.Metainfo.Name);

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
            if (isNew) WriteMetadata(content.Entry);
            var outcome = await restore();
            Directory.CreateDirectory(MetadataFolder);
            var stored = new RecoverableModel(content.Entry.ModelId, [_folder]);
            foreach (var commit in content.Entry.Attachments)
                if (!await TryWriteCommitAsync(stored, commit))
                    OmittedCommits.Add(commit.Revision);
            WriteMetadata(Merge(stored));
            return outcome;
        }
        catch when (isNew)
        {
            if (Directory.Exists(_folder) && !Directory.Exists(DataFolder)) Directory.Delete(_folder, recursive: true);
            throw;
        }
    }

    /// <summary>Returns the entry to write. It keeps any proof or commit that the source lacks.</summary>
    private CatalogueEntry Merge(RecoverableModel stored)
    {
        if (stored.Load().Content?.Entry is not { } old) return content.Entry;
        var wouldLoseProof = proof is null && old.ProofHash != content.Entry.ProofHash && stored.ReadProof(old) != null;
        return wouldLoseProof ? old.Attach(content.Entry.Attachments) : content.Entry.Attach(old.Attachments);
    }

    private async Task<bool> TryWriteCommitAsync(RecoverableModel stored, CommitAttachment commit)
    {
        if (await CopyAsync(new(commit.ManifestHash, Manifest.MaxBytes)) is not { } listed
            || commit.ParseManifest(listed, content.Manifest) is not { } manifest) return false;
        var (name, checksums) = RecoveryMetadataFiles.RenderChecksums(commit, manifest);
        Update(Path.Combine(MetadataFolder, name), checksums);
        if (commit.ProofHash is { } hash) await CopyAsync(new(hash, GitCommitProof.MaxBytes));
        foreach (var file in CommitAttachment.ListFiles(manifest, content.Manifest))
            if (await CopyAsync(new(file.Sha256, file.Bytes)) is null)
                return false;
        return true;

        async Task<byte[]?> CopyAsync(AttachedContent attached)
        {
            if (stored.ReadAttached(attached) is { } intact) return intact;
            var bytes = await read(attached);
            if (bytes is not null)
                Update(Path.Combine(MetadataFolder, CommitAttachment.GetFileName(attached.Hash)), bytes);
            return bytes;
        }
    }

    private void WriteMetadata(CatalogueEntry entry)
    {
        var folder = MetadataFolder;
        Directory.CreateDirectory(folder);
        // The entry must name this .torrent, which lacks any trackers and comments of the catalogued one.
        var torrent = content.Metainfo.ToEngineBytes();
        entry = entry with { MetainfoHash = Hash256.Compute(torrent), MetainfoBytes = torrent.Length };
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
