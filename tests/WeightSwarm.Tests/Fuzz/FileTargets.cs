using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Simulation.Fuzz;
using WeightSwarm.Tests.Formats.Files;
using WeightSwarm.Tests.Protocol;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Fuzz;

/// <summary>
/// Fuzz targets for the parsers of git objects, model cards, weight files and other tools' model stores.
/// </summary>
internal static class FileTargets
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    /// <param name="folder">Scratch folder for the parsers that read files.</param>
    public static IEnumerable<FuzzTarget> Create(string folder)
    {
        var vector = Vectors.Load("commits");
        var (proof, manifest) =
            (GitCommitProof.Parse(vector.Bytes("proof"))!, Manifest.Parse(vector.Bytes("manifest")));
        byte[] numpy = [0x93, .. "NUMPY"u8, 1, 0, 34, 0, .. "{'descr': '|O', 'shape': (2, 3), }"u8, .. "}."u8];
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var sha256 = Hash256.Compute([1]);
        return
        [
            new("git-commit", [proof.Commit.ToArray()], bytes => GitCommit.Parse(bytes) is not null)
            {
                Tokens = ["99999999999999999999", "-", "\n", "<", ">", "gpgsig ", "parent "],
            },
            new("git-tree", [.. proof.Trees.Select(tree => tree.ToArray())], bytes => GitTree.Parse(bytes) is not null),
            new("commit-proof", [proof.ToBytes()], bytes => GitCommitProof.Parse(bytes) is { } read
                && GitCommitProofVerifier.Verify(
                    read, GitObject.ComputeId("commit", read.Commit.Span), manifest.Manifest!)
                    .Chain != null),
            new("git-index", [[.. "DIRC"u8, 0, 0, 0, 2, 0, 0, 0, 1, .. new byte[62], .. "a.bin"u8, .. new byte[25]]],
                bytes => GitCloneReader.ParseIndex(bytes) is not null),
            new("checksum-list", [[.. "0123456789abcdef0123456789abcdef *./a.bin\r\nMD5 (b) = 0123\n"u8]],
                bytes => ChecksumListParser.Parse("a/checklist.chk", bytes).ToList().Count > 0),
            new("published-torrent", [new FuzzModel().Torrent], b => ThirdPartyTorrent.Parse(b, out _) is not null),
            new("magnet-torrent", [new FuzzModel().Torrent], bytes => Version1Layout.Parse(bytes) is not null),
            Text("key-backup", bytes => BackupFile.Parse(Encoding.UTF8.GetString(bytes)) is not null,
                new BackupFile([new(default, key.ExportPkcs8PrivateKeyPem())], new() { CreatedMs = 1 }).Format()),
            Text("model-card", ReadCard,
                "---\nlicense:\n  - other\nlicense_name: 'own'\nbase_model: [org/a, \"org/b\"] # x\n"
                    + "tags:\n- lora\n---\n"),
            Text("settings", bytes => ReadSettings("adapter_config.json", bytes) | ReadSettings("config.json", bytes),
                """{"base_model_name_or_path":"org/a","auto_map":{"A":["org/c--x.Y",null]},"vision_tower":"org/d"}"""),
            Text("ollama-manifest", bytes => ReadOllama(folder, bytes), $$"""
                {"layers":[{"mediaType":"application/vnd.ollama.image.model","digest":"sha256:{{sha256}}","size":1},
                 {"mediaType":"x","name":"a/b","digest":"sha256:{{sha256}}","size":2}]}
                """),
            Text("cache-tree", bytes => ReadCacheTree(folder, bytes),
                $$"""{"files":{"w.bin":{"lfs_sha256":"{{sha256}}"},"w.bit":{"blob_id":"{{Commit}}"} } }"""),
            Weights(folder, "w.safetensors", WeightBytes.SmallSafetensors()),
            Weights(folder, "w.gguf", GgufWriter.Small(3, false), GgufWriter.Small(2, true)),
            Weights(folder, "w.onnx", OnnxBytes.Model()),
            Weights(folder, "w.pt", ZipBytes.Archive(false), ZipBytes.Archive(true), WeightBytes.LegacyTorch()),
            Weights(folder, "w.npz", ZipBytes.Archive(true, ("a.npy", numpy)),
                ZipBytes.Archive(false, ("a.npy", numpy))),
            Weights(folder, "w.keras", ZipBytes.Archive(false, ("config.json", """{"class_name":"A"}"""u8.ToArray()))),
            Weights(folder, "w.pth", Tar(WeightBytes.TorchPickle()), GZip(Tar(WeightBytes.TorchPickle()))),
        ];
    }

    private static FuzzTarget Text(string name, Func<byte[], bool> read, string sample) =>
        new(name, [Encoding.UTF8.GetBytes(sample)], read) { Tokens = HubTargets.JsonTokens };

    private static FuzzTarget Weights(string folder, string name, params byte[][] samples) =>
        new(name, samples, bytes => Inspect(Path.Combine(folder, name), bytes));

    private static bool Inspect(string path, byte[] bytes)
    {
        ToolStores.Write(path, bytes);
        FolderScanResult scan;
        try
        {
            scan = ModelFolderScanner.Run(path);
        }
        catch (CommandException)
        {
            return false;
        }
        return ModelInspector.Inspect(scan).Errors.IsEmpty;
    }

    private static bool ReadCard(byte[] bytes) => ModelCard.Read(bytes) is { Licences.IsEmpty: false } card
        && LicenceNameParser.ParseCard(card.Licences, card.LicenceName).Licence is not null
        && new RelatedModelsReader("org/m", []).Build(card) is not null;

    private static bool ReadSettings(string name, byte[] bytes)
    {
        var reader = new RelatedModelsReader("org/m", [name]);
        reader.Read(name, bytes);
        return !reader.Build(null).Required.IsEmpty;
    }

    private static bool ReadOllama(string folder, byte[] bytes)
    {
        ToolStores.Write(Path.Combine(folder, "manifests/registry.ollama.ai/library/m/latest"), bytes);
        return OllamaCacheReader.Read(new ToolCacheFolder("Ollama", folder), folder)
            .Single() is { Problem: "", Bytes: >= 0 };
    }

    private static bool ReadCacheTree(string folder, byte[] bytes)
    {
        var (repository, weights) = (Path.Combine(folder, "models--org--m"), $"snapshots/{Commit}/w.bin");
        if (!File.Exists(Path.Combine(repository, weights))) ToolStores.Write(Path.Combine(repository, weights), [1]);
        ToolStores.Write(Path.Combine(repository, "trees", $"{Commit}.json"), bytes);
        return ModelFolderReader.Read(
            new ToolCacheFolder("", folder), Path.Combine(repository, "snapshots", Commit), default)
            .Revision != Commit;
    }

    private static byte[] Tar(byte[] pickle)
    {
        using var bytes = new MemoryStream();
        using (var tar = new TarWriter(bytes, TarEntryFormat.Ustar, leaveOpen: true))
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, "pickle")
            {
                DataStream = new MemoryStream(pickle),
                ModificationTime = DateTimeOffset.UnixEpoch,
            });
        return bytes.ToArray();
    }

    private static byte[] GZip(byte[] content)
    {
        using var bytes = new MemoryStream();
        using (var zip = new GZipStream(bytes, CompressionLevel.Fastest, leaveOpen: true)) zip.Write(content);
        return bytes.ToArray();
    }
}
