using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// One model as found on any number of donated disks; <c>Folders</c> are absolute paths. Each folder has recovery
/// metadata: a catalogue entry, manifest and .torrent. The metadata is untrusted, so reads are bounded, and a file is
/// used only if it matches its hash in the entry. A signature detects damage, but not a forged disk.
/// </summary>
public sealed record RecoverableModel(Hash256 Id, IReadOnlyList<string> Folders)
{
    private static readonly EcdsaVerifier _verifier = new();

    /// <summary>Evidence that a copy of a catalogue entry is undamaged, from weakest to strongest.</summary>
    private enum Evidence { None, Readme, Checksum, Signature }

    /// <summary>
    /// The usable copies of this model's catalogue entry, the most reliable first; may be empty. Each has the commits
    /// of all of them.
    /// </summary>
    public IReadOnlyList<CatalogueEntry> Entries =>
        field ??= [.. Copies.Select(copy => AddCommitsTo(copy.Entry with { Attachments = [] }))];

    private List<(CatalogueEntry Entry, Evidence Evidence)> Copies => field ??=
        [.. Folders.SelectMany(ReadCopies).Where(copy => copy.Entry.ModelId == Id).OrderByDescending(c => c.Evidence)];

    private IEnumerable<string> MetadataFolders =>
        Folders.SelectMany(_ => DonationStructure.MetadataNames, (folder, name) => Path.Combine(folder, name));

    /// <summary>Reads the usable copies of the catalogue entry in a model's folder, the most reliable first.</summary>
    internal static IEnumerable<CatalogueEntry> ReadEntries(string folder) =>
        ReadCopies(folder).Select(copy => copy.Entry);

    private static IEnumerable<(CatalogueEntry Entry, Evidence Evidence)> ReadCopies(string folder)
    {
        IEnumerable<byte[]> ReadAll(string name) => Read(folder, name, RecoveryMetadataFiles.MaxEntryBytes);
        bool IsSigned(byte[] envelope) => ReadAll(RecoveryMetadataFiles.Network).Any(id =>
            NetworkId.TryParse(Encoding.UTF8.GetString(id).Trim(), out var network)
            && RecordEnvelopeCodec.Read(envelope, network) is { } record
            && RecordEnvelopeCodec.IsSigned(record, network, _verifier));
        // The disks of a private network lack the id that the signature covers.
        bool IsInReadme(CatalogueEntry entry) => ReadAll(RecoveryMetadataFiles.Readme).Any(text =>
            text.AsSpan().StartsWith(Encoding.UTF8.GetBytes(RecoveryInstructions.DescribeEntry(entry) + "\n")));

        var copies = ReadAll(RecoveryMetadataFiles.Entry)
            .Select(bytes => (Entry: RecordBodyCodec.ParseEntry(bytes), Evidence: Evidence.None))
            .Concat(ReadAll(RecoveryMetadataFiles.Commits)
                .Select(bytes => (Entry: RecoveryMetadataFiles.ParseCommits(bytes), Evidence: Evidence.Checksum)))
            .Concat(ReadAll(RecoveryMetadataFiles.Envelope).Select(
                bytes => (Entry: ParseEnvelope(bytes), Evidence: IsSigned(bytes) ? Evidence.Signature : Evidence.None)))
            .Where(copy => copy.Entry is not null)
            .Select(copy => (Entry: copy.Entry!,
                Evidence: copy.Evidence == Evidence.None && IsInReadme(copy.Entry!) ? Evidence.Readme : copy.Evidence))
            .OrderByDescending(copy => copy.Evidence).ToList();
        // A damaged name may be that of another model.
        return copies.Where(copy => copy.Evidence == copies[0].Evidence
            || (copy.Entry.Model, copy.Entry.Revision) == (copies[0].Entry.Model, copies[0].Entry.Revision));
    }

    /// <summary>
    /// Loads a catalogue entry, manifest and .torrent that match each other from the model's folders. Returns null and
    /// the reason if there are none.
    /// </summary>
    public (ModelContent? Content, string Problem) Load()
    {
        var problem = "its recovery metadata is missing or unreadable";
        foreach (var entry in Entries)
        {
            if (ReadTorrent(entry) is not { } torrent)
                problem = $"{RecoveryMetadataFiles.Torrent} is missing or damaged";
            else if (ReadManifest(entry, torrent) is not { } manifest)
                problem =
                    $"{RecoveryMetadataFiles.Manifest} and {RecoveryMetadataFiles.Checksums} are missing or damaged";
            else if (ModelContentProvider.Check(entry, manifest, torrent) is ({ } content, _))
                return (content, "");
            else problem = "its catalogue entry, manifest and .torrent are invalid or do not match each other";
        }
        return (null, problem);
    }

    /// <summary>Merges the commits and withdrawals on the disks into an entry.</summary>
    public CatalogueEntry AddCommitsTo(CatalogueEntry entry)
    {
        return MetadataFolders.Aggregate(
            AddListedCommitsTo(entry),
            (merged, folder) => merged.Attach(DroppedCommitFinder.Find(folder, merged, ReadOwnManifest)));

        Manifest? ReadOwnManifest() => Manifest.Parse(ReadManifest(entry, ReadTorrent(entry) ?? [])).Manifest;
    }

    // A copy without a signature or checksum may be damaged, so it only adds unknown commits that a second file names.
    private CatalogueEntry AddListedCommitsTo(CatalogueEntry entry)
    {
        var byIntact = Copies.ToLookup(copy => copy.Evidence >= Evidence.Checksum, copy => copy.Entry);
        entry = byIntact[true].Aggregate(entry, (merged, copy) => merged.MergeCommits(copy));

        var known = entry.Commits.All.Select(commit => (commit.Model, commit.Revision)).ToHashSet();
        var unknown = byIntact[false].SelectMany(copy => copy.Attachments)
            .Where(commit => !known.Contains((commit.Model, commit.Revision))).ToList();
        if (unknown.Count == 0) return entry;
        var inReadme = Folders.SelectMany(at => Read(at, RecoveryMetadataFiles.Readme, Manifest.MaxBytes))
            .SelectMany(text => Encoding.UTF8.GetString(text).Split('\n', StringSplitOptions.TrimEntries)).ToHashSet();
        var confirmed = unknown
            .Where(commit => inReadme.Contains($"{commit.Model}@{commit.Revision}")
                || (commit.Model == entry.Model && Has(RecoveryMetadataFiles.GetChecksumsName(commit))));
        return entry.Attach(confirmed.GroupBy(commit => (commit.Model, commit.Revision))
            .SelectMany(same => same.Any(HasManifest) ? same.Where(HasManifest) : same));

        bool HasManifest(CommitAttachment commit) => Has(CommitAttachment.GetFileName(commit.ManifestHash));
    }

    /// <summary>Opens the model's data. The slice size of split files is inferred from those files.</summary>
    public ModelDisks OpenDisks(Metainfo metainfo)
    {
        // Under sudo, the target is written with the caller's rights, but the disks belong to the service.
        using var root = UnixUserImpersonation.ReadAsRoot();
        return new(metainfo, [.. Folders.Select(Open)]) { AreForeign = true };

        LocalPieceSource Open(string folder)
        {
            var files = Path.Combine(folder, metainfo.Name);
            return new(files, ModelDiskLayout.CreateSplit(
                metainfo, SliceSizeDetector.Detect(metainfo, folder, this) ?? metainfo.Pieces,
                file => Directory.Exists(Path.Combine(files, file.Path))));
        }
    }

    /// <summary>Whether any of the recovery folders has a file with this name. It is not read.</summary>
    public bool Has(string name) => ListPaths(name).Any();

    /// <summary>Lists the paths of the existing copies of a file in the recovery folders.</summary>
    internal IEnumerable<string> ListPaths(string name) =>
        MetadataFolders.Select(folder => Path.Combine(folder, name)).Where(File.Exists);

    /// <summary>Reads one of the model's files; null if no folder has it intact.</summary>
    public byte[]? Read(RequiredFile file)
    {
        if (Find(file.Name, file.MaxBytes, file.Hash) is { } bytes) return bytes;
        var canRebuild = file is { Kind: RequiredFileKind.Manifest, Commit: null };
        return canRebuild && Load().Content?.Manifest is { } rebuilt && rebuilt.Hash == file.Hash
            ? rebuilt.ToBytes().ToArray() : null;
    }

    /// <summary>
    /// Whether a public network is known to have catalogued the model. Only such a network leaves its id on the disk,
    /// and the entry's signature cannot be verified without it.
    /// </summary>
    internal bool IsKnownPublic() => Copies.Exists(copy => copy.Evidence == Evidence.Signature);

    private byte[]? ReadTorrent(CatalogueEntry entry) =>
        Find(RecoveryMetadataFiles.Torrent, entry.MetainfoBytes, entry.MetainfoHash);

    /// <summary>Reads the commit proof; null if the entry has none, or no folder has it intact.</summary>
    public byte[]? ReadProof(CatalogueEntry entry) =>
        entry.ProofHash is { } hash ? Find(RecoveryMetadataFiles.Proof, GitCommitProof.MaxBytes, hash) : null;

    /// <summary>Reads a manifest, proof or file of an attached commit; null if no folder has it intact.</summary>
    public byte[]? ReadAttached(AttachedContent content) =>
        Find(CommitAttachment.GetFileName(content.Hash), content.MaxBytes, content.Hash);

    private byte[]? ReadManifest(CatalogueEntry entry, byte[] torrent) =>
        Find(RecoveryMetadataFiles.Manifest, Manifest.MaxBytes, entry.ManifestHash)
        ?? Folders.SelectMany(folder => Read(folder, RecoveryMetadataFiles.Checksums, Manifest.MaxBytes))
            .Select(checksums => RebuildManifest(torrent, checksums))
            .FirstOrDefault(manifest => manifest?.Hash == entry.ManifestHash)?.ToBytes().ToArray();

    private static Manifest? RebuildManifest(byte[] torrent, byte[] checksums)
    {
        if (Metainfo.Parse(torrent).Metainfo is not { } metainfo) return null;
        using var lines = new StreamReader(new MemoryStream(checksums), Encoding.UTF8);
        var hashes = new Hash256[metainfo.Files.Length];
        for (var i = 0; i < hashes.Length; i++)
            if (lines.ReadLine() is not { } line || !Hash256.TryParseHex(line.Split(' ', 2)[0], out hashes[i]))
                return null;
        return Manifest.Create(metainfo, hashes);
    }

    private byte[]? Find(string name, long maxBytes, Hash256 hash) =>
        Folders.SelectMany(folder => Read(folder, name, maxBytes))
            .FirstOrDefault(bytes => Hash256.Compute(bytes) == hash);

    private static IEnumerable<byte[]> Read(string folder, string name, long maxBytes) =>
        DonationStructure.MetadataNames
        .Select(metadata => BoundedFileReader.TryRead(Path.Combine(folder, metadata, name), maxBytes)).OfType<byte[]>();

    private static CatalogueEntry? ParseEnvelope(byte[] bytes)
    {
        try
        {
            return RecordBodyCodec.ParseEntry(V1.Envelope.Parser.ParseFrom(bytes).Body.Span);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return null;
        }
    }
}
