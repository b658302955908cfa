using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// One model as found on any number of donated disks; <c>Folders</c> are absolute paths. Each folder has recovery
/// metadata: a catalogue entry, manifest and .torrent. The metadata is untrusted, so reads are bounded, and a file is
/// used only if it matches its hash in the entry. Signatures are not checked.
/// </summary>
internal sealed record RecoverableModel(Hash256 Id, IReadOnlyList<string> Folders)
{
    /// <summary>Every readable copy of this model's catalogue entry in <see cref="Folders"/>; may be empty.</summary>
    public IReadOnlyList<CatalogueEntry> Entries { get; } = [.. Folders.SelectMany(ReadEntries)
        .Where(e => e.ModelId == Id)];

    /// <summary>
    /// Reads both copies of the catalogue entry saved in a model's folder: the unsigned one, then the signed one as a
    /// fallback. Skips a copy that cannot be parsed.
    /// </summary>
    public static IEnumerable<CatalogueEntry> ReadEntries(string folder) =>
        Read(folder, RecoveryMetadataFiles.Entry, RecordEnvelopeCodec.MaxBytes)
            .Select(bytes => RecordBodyCodec.ParseEntry(bytes))
            .Concat(Read(folder, RecoveryMetadataFiles.Envelope, RecordEnvelopeCodec.MaxBytes).Select(ParseEnvelope))
            .OfType<CatalogueEntry>();

    /// <summary>
    /// Loads a catalogue entry, manifest and .torrent that match each other from the model's folders. Returns null and
    /// the reason if there are none.
    /// </summary>
    public (ValidatedModelMetadata? Content, string Problem) Load()
    {
        var problem = "its recovery metadata is missing or unreadable";
        foreach (var entry in Entries)
        {
            if (ReadTorrent(entry) is not { } torrent)
                problem = $"{RecoveryMetadataFiles.Torrent} is missing or damaged";
            else if (ReadManifest(entry, torrent) is not { } manifest)
                problem =
                    $"{RecoveryMetadataFiles.Manifest} and {RecoveryMetadataFiles.Checksums} are missing or damaged";
            else if (ModelMetadataProvider.Check(entry, manifest, torrent) is ({ } content, _)) return (content, "");
            else problem = "its catalogue entry, manifest and .torrent are invalid or do not match each other";
        }
        return (null, problem);
    }

    /// <summary>
    /// Whether the model came from a private network. That is inferred when one of its folders has a signed catalogue
    /// entry but no network id file.
    /// </summary>
    public bool IsFromPrivateNetwork() => Folders.Any(folder =>
        Read(folder, RecoveryMetadataFiles.Envelope, RecordEnvelopeCodec.MaxBytes).Any()
        && !Read(folder, RecoveryMetadataFiles.Network, RecordEnvelopeCodec.MaxBytes).Any());

    public byte[]? ReadTorrent(CatalogueEntry entry) =>
        Find(RecoveryMetadataFiles.Torrent, entry.MetainfoBytes, entry.MetainfoHash);

    public byte[]? ReadProof(CatalogueEntry entry) =>
        entry.ProofHash is { } hash ? Find(RecoveryMetadataFiles.Proof, GitCommitProof.MaxBytes, hash) : null;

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
        DonatedFolderStructure.MetadataNames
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
