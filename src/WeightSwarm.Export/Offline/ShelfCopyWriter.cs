using WeightSwarm.Core.Content.Models;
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
public sealed class ShelfCopyWriter(string shelf, ModelContent content, byte[]? proof, AttachedReader read)
{
    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly string _folder = DonationStructure.GetModelFolder(shelf, content.Entry.ModelId);

    /// <summary>The folder of the model's own files.</summary>
    public string DataFolder => Path.Combine(_folder, content.Metainfo.Name);

    /// <summary>The attached commits whose files the source could not supply.</summary>
    public HashSet<string> OmittedCommits { get; } = [];

    private string MetadataFolder => DonationStructure.GetMetadataFolder(_folder, content.Metainfo.Name);

    /// <summary>Writes the metadata, and calls <paramref name="restore"/> to fill <see cref="DataFolder"/>.</summary>
    /// <exception cref="CommandException">The shelf is a donated folder.</exception>
    public async Task<RestoreOutcome> WriteAsync(Func<Task<RestoreOutcome>> restore)
    {
        if (File.Exists(DonationMarkerFile.GetPath(shelf)))
            throw new CommandException(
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
            var entry = Merge(stored);
            await WriteCommitsAsync(stored, entry);
            WriteMetadata(entry);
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
        var entry = stored.AddCommitsTo(content.Entry);
        if (proof is not null || stored.ReadProof(entry) is not null) return entry;
        return stored.Entries.FirstOrDefault(old => stored.ReadProof(old) is not null)?.MergeCommits(entry) ?? entry;
    }

    private async Task WriteCommitsAsync(RecoverableModel stored, CatalogueEntry entry)
    {
        foreach (var file in RequiredFile.List(entry, ReadManifest))
        {
            if (file.Commit is not { } commit || stored.Read(file) is not null) continue;
            if (await read(new(file.Hash, file.MaxBytes)) is { } bytes)
                Update(Path.Combine(MetadataFolder, file.Name), bytes);
            else if (file.Kind != RequiredFileKind.Proof) OmittedCommits.Add(commit.Revision);
        }
        foreach (var commit in entry.Attachments)
        {
            if (stored.ReadAttached(new(commit.ManifestHash, Manifest.MaxBytes)) is not { } listed
                || commit.ParseManifest(listed, content.Manifest) is not { } manifest)
            {
                OmittedCommits.Add(commit.Revision);
                continue;
            }
            var (name, checksums) = RecoveryMetadataFiles.RenderChecksums(commit, manifest);
            Update(Path.Combine(MetadataFolder, name), checksums);
        }

        byte[]? ReadManifest(RequiredFile file) =>
            file.Commit is null ? content.Manifest.ToBytes().ToArray() : stored.Read(file);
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
