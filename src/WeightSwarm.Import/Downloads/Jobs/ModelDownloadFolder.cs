using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// The subfolder of a donated folder that holds a model during its download: the files, the expected file list and the
/// byte ranges received. It is named after the model, so any later download of that model resumes there. <c>Path</c> is
/// absolute.
/// </summary>
public sealed record ModelDownloadFolder(string Path)
{
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    /// <summary>Folder that contains only the model's files.</summary>
    internal string Files => System.IO.Path.Combine(Path, "files");

    /// <summary>Path of the <see cref="DownloadedRangeLog"/>.</summary>
    internal string Ranges => System.IO.Path.Combine(Path, "ranges");

    /// <summary>Path of a torrent's saved progress.</summary>
    internal string Pieces => System.IO.Path.Combine(Path, "pieces");

    /// <summary>Path of the list of files that remote sources have.</summary>
    internal string SourceJournal => System.IO.Path.Combine(Path, "offers.json");

    /// <summary>Scratch folder for git.</summary>
    internal string Git => System.IO.Path.Combine(Path, "git");

    /// <summary>Temporary path of a file that is being copied.</summary>
    internal string Scratch => System.IO.Path.Combine(Path, "scratch");

    private string ListPath => System.IO.Path.Combine(Path, "list.json");

    private string ProofPath => System.IO.Path.Combine(Path, "proof");

    /// <summary>
    /// Returns the folder to download a model to. For a torrent, pass its info-hash as <paramref name="revision"/>.
    /// </summary>
    internal static ModelDownloadFolder For(string donation, ModelName name, string revision) =>
        new(System.IO.Path.Combine(
        DonationStructure.GetModelsFolder(donation), $"{name.Organisation}--{name.Model}@{revision}"));

    /// <summary>Returns the disk space allocated to the files, in bytes.</summary>
    internal long GetAllocatedBytes() => !DiskFiles.FolderExists(Files) ? 0
        : DiskFiles.ListFiles(Files, "*", SearchOption.AllDirectories)
            .Sum(file => DiskFiles.ReadMetadata(file)?.AllocatedBytes ?? 0);

    /// <summary>
    /// Creates the folder, or reuses it if it holds a partial download of the same files; otherwise empties it. Only
    /// paths and sizes are compared, because the earlier download may have used a server with other metadata. The
    /// content is verified later.
    /// </summary>
    internal void Prepare(HubModel model)
    {
        var wanted = model.Files.ToLookup(file => (file.Path, file.Bytes));
        if (DiskFiles.FolderExists(Files) && ReadModel() is { Files: { IsDefault: false } started }
            && started.Length == model.Files.Length && started.All(file => wanted.Contains((file.Path, file.Bytes))))
            // The range log refers to files by their position.
            model = model with { Files = [.. started.Select(file => wanted[(file.Path, file.Bytes)].First())] };
        else Delete();
        Write(model, DownloadJobJsonContext.Default.HubModel);
    }

    /// <summary>
    /// Creates or reuses the folder for a torrent download. Existing data is kept, because the folder's name identifies
    /// the files.
    /// </summary>
    internal void PrepareTorrent(SavedTorrentDownload torrent)
    {
        Write(torrent, DownloadJobJsonContext.Default.SavedTorrentDownload);
        // The last job may have failed because its files were changed.
        ScratchFiles.Delete(Pieces);
    }

    /// <summary>Reads the file list of a Hugging Face download; null if it is missing or unreadable.</summary>
    internal HubModel? ReadModel() => Read(DownloadJobJsonContext.Default.HubModel);

    /// <summary>Reads the saved .torrent, trackers and peers; null if they are missing or unreadable.</summary>
    internal SavedTorrentDownload? ReadTorrent() => Read(DownloadJobJsonContext.Default.SavedTorrentDownload);

    /// <summary>Reads the commit that was fetched before the files; null if there is none.</summary>
    internal GitCommitProof? ReadProof() =>
        DiskFiles.TryRead(ProofPath, GitCommitProof.MaxBytes) is { } bytes ? GitCommitProof.Parse(bytes) : null;

    internal void WriteProof(GitCommitProof proof) =>
        DiskFiles.WriteAtomically(ProofPath, proof.ToBytes(), Mode0640, replace: true);

    /// <summary>Lists the weight files of a Hugging Face download that have arrived in full.</summary>
    /// <exception cref="IOException">The folder has files, but its list of them cannot be read.</exception>
    internal List<HubFile> ListCompleteWeights()
    {
        if (ReadModel() is not { Files.IsDefault: false } model)
            return GetAllocatedBytes() == 0 ? [] : throw new IOException($"'{ListPath}' cannot be read");
        var log = new DownloadedRangeLog(Ranges);
        List<HubFile> complete = [];
        foreach (var (index, file) in model.Files.Index())
        {
            if (file.Bytes == 0 || !ModelFileNames.IsWeightsName(file.Path)) continue;
            if (DiskFiles.ReadMetadata(Locate(file.Path)) is not { } stored) continue;
            // A file that was linked from a stored model is not in the log.
            var ranges = Enumerable.Range(0, DownloadedRangeLog.CountRanges(file.Bytes));
            if (stored.Links > 1 || ranges.All(range => log.Contains(index, range))) complete.Add(file);
        }
        return complete;
    }

    private void Write<T>(T list, JsonTypeInfo<T> typeInfo)
    {
        DiskFiles.CreateFolder(Files);
        DiskFiles.WriteAtomically(
            ListPath, JsonSerializer.SerializeToUtf8Bytes(list, typeInfo), Mode0640, replace: true);
    }

    private T? Read<T>(JsonTypeInfo<T> typeInfo) where T : class
    {
        try
        {
            return DiskFiles.FileExists(ListPath)
                ? JsonSerializer.Deserialize(DiskFiles.ReadAllBytes(ListPath), typeInfo) : null;
        }
        catch (Exception e) when (e is JsonException
            || (Disk.IsError(e) && Disk.Classify(e) != DiskError.NotResponding))
        {
            return null;
        }
    }

    /// <summary>Returns where a file is, given its path in the model. The file need not exist.</summary>
    internal string Locate(string file) => System.IO.Path.Combine(Files, file);

    /// <summary>Deletes the symbolic links among the files, so that nothing outside is written or published.</summary>
    internal void DeleteLinks()
    {
        Visit(Files);

        static void Visit(string entry)
        {
            if (DiskFiles.ReadLink(entry) is not null) ScratchFiles.Delete(entry);
            else if (DiskFiles.FolderExists(entry)) Array.ForEach(DiskFiles.ListEntries(entry), Visit);
        }
    }

    /// <summary>Returns the bytes of each file that need no further space, by path. A shared file needs none.</summary>
    internal Dictionary<string, long> ReadStoredBytes(IEnumerable<HubFile> files) => files.ToDictionary(
        file => file.Path,
        file => DiskFiles.ReadMetadata(Locate(file.Path)) is not { } stat ? 0
            : stat.Links > 1 ? file.Bytes : Math.Min(file.Bytes, stat.AllocatedBytes));

    /// <summary>Creates the subfolder for one of the model's files.</summary>
    /// <exception cref="IOException">The download's folder is missing, perhaps because another disk is mounted.
    /// </exception>
    internal void CreateParent(string file)
    {
        if (!DiskFiles.FolderExists(Files)) throw new DirectoryNotFoundException($"'{Files}' has disappeared");
        DiskFiles.CreateFolder(System.IO.Path.GetDirectoryName(System.IO.Path.Combine(Files, file))!);
    }

    internal void Delete()
    {
        var donation = System.IO.Path.GetDirectoryName(System.IO.Path.GetDirectoryName(Path))!;
        Disk.Of(donation).Guard(() => ScratchFiles.DeleteFolder(Path), Disk.NoLimit);
    }
}
