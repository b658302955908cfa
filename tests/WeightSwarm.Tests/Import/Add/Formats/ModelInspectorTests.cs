using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Formats.Files;

namespace WeightSwarm.Tests.Import.Add.Formats;

/// <summary>The metadata, errors and hazards that <c>add</c> reports for a folder on disk.</summary>
public sealed class ModelInspectorTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Inspect_CompleteModel_ReportsWeightMetadata()
    {
        WriteFile("model-00001-of-00002.safetensors", WeightBytes.SmallSafetensors());
        WriteFile("model-00002-of-00002.safetensors", WeightBytes.Safetensors(("c", "BF16", [100], 200)));
        WriteFile("model.safetensors.index.json", """
            {"weight_map":{"a.weight":"model-00001-of-00002.safetensors","b":"model-00001-of-00002.safetensors",
            "c":"model-00002-of-00002.safetensors"}}
            """);
        WriteFile("config.json", """{"architectures":["LlamaForCausalLM"]}""");
        WriteFile("README.md", "# a model");
        var facts = Inspect();
        Assert.Empty(facts.Errors);
        Assert.Empty(facts.Notes);
        Assert.Equal(
            (110, 2, 2, "LlamaForCausalLM"), (facts.WeightMetadata.Parameters, facts.WeightMetadata.ShardsPresent,
            facts.WeightMetadata.ShardsExpected, facts.WeightMetadata.Architecture));
        Assert.Equal([ModelSafetyLabels.SafeFormatsOnly], facts.WeightMetadata.Hazards.AsEnumerable());
    }

    [Fact]
    public void Inspect_Gguf_ReportsWeightMetadata()
    {
        WriteFile("m.gguf", GgufWriter.Small(3, false));
        var facts = Inspect();
        Assert.Equal((515, "llama"), (facts.WeightMetadata.Parameters, facts.WeightMetadata.Architecture));
    }

    [Fact]
    public void Validate_TruncatedSafetensors_IsRejectedWithFileOffsetAndReason()
    {
        var complete = WeightBytes.SmallSafetensors();
        WriteFile("d/model.safetensors", complete[..^1]);
        var error = Assert.Throws<CommandException>(() => WeightFileValidator.Run(Scan(), force: false));
        Assert.Equal((ExitCode.VerificationFailed, "broken-weights"), (error.ExitCode, error.Code.ToName()));
        Assert.Contains(
            $"'d/model.safetensors', offset {complete.Length - 1}: the file is truncated", error.Message,
            StringComparison.Ordinal);
        Assert.Contains("--force", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Validate_TruncatedSafetensorsWithForce_IsAcceptedAndCounted()
    {
        WriteFile("model.safetensors", WeightBytes.SmallSafetensors()[..^1]);
        WriteFile("other.safetensors", WeightBytes.SmallSafetensors());
        var facts = WeightFileValidator.Run(Scan(), force: true);
        Assert.Equal((1, 2), (facts.WeightMetadata.BrokenFiles, facts.WeightMetadata.ShardsPresent));
        Assert.Equal("model.safetensors", Assert.Single(facts.Errors).File);
    }

    [Fact]
    public void Inspect_GitLfsPointer_IsAnError()
    {
        WriteFile("model.safetensors", "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 5\n");
        Assert.Contains("git lfs pull", Assert.Single(Inspect().Errors).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tokenizer.model", "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 5\n")]
    [InlineData("model.onnx_data", "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 5\n")]
    [InlineData("pytorch_model.bin", "<!doctype html><title>at main</title>")]
    [InlineData("pytorch_model.bin", "{\"error\":\"Repository not found\"}")]
    [InlineData("pytorch_model.bin", "")]
    [InlineData("tokenizer.json", "Entry not found")]
    [InlineData("tokenizer.json", "{\"error\": \"Repository not found\"}")]
    [InlineData("pytorch_model.bin", "Sorry, we can't find the page you are looking for.")]
    [InlineData("modeling.py", "<!DOCTYPE html><html></html>")]
    public void Inspect_PlaceholderContent_IsAnError(string path, string content)
    {
        WriteFile("model.safetensors", WeightBytes.SmallSafetensors());
        WriteFile(path, content);
        Assert.Equal(path, Assert.Single(Inspect().Errors).File);
    }

    [Fact]
    public void Inspect_DownloaderControlFile_IsAnError()
    {
        WriteFile("model.safetensors", WeightBytes.SmallSafetensors());
        WriteFile("model.safetensors.aria2", "\0\u0001");
        Assert.Contains("model.safetensors.aria2", Assert.Single(Inspect().Errors).Message, StringComparison.Ordinal);
        var alone = ModelFolderScanner.Run(_folder.Path("model.safetensors"));
        Assert.Equal("model.safetensors", Assert.Single(ModelInspector.Inspect(alone).Errors).File);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Inspect_TorchCheckpoint_IsAHarmlessPickle(bool deflated)
    {
        WriteFile("pytorch_model.bin", ZipBytes.Archive(deflated));
        WriteFile("old.pt", WeightBytes.TorchPickle());
        WriteFile("raw.bin", Encoding.UTF8.GetBytes("no pickle at all, but a vocabulary"));
        var facts = Inspect();
        Assert.Empty(facts.Errors);
        Assert.Equal([ModelSafetyLabels.ContainsPickle], facts.WeightMetadata.Hazards.AsEnumerable());
        Assert.Equal(["old.pt", "pytorch_model.bin"], facts.Hazards.Select(h => h.File));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Inspect_MaliciousPickleInAnArchive_IsDangerous(bool deflated)
    {
        WriteFile(
            "model.pt", ZipBytes.Archive(deflated, ("m/data.pkl", WeightBytes.Pickle("cos\nsystem\n(S'id'\ntR."))));
        var facts = Inspect();
        Assert.Equal(
            [ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.DangerousPickle],
            facts.WeightMetadata.Hazards.AsEnumerable());
        Assert.Contains(facts.Hazards, h => h.Reason == "contains the pickle m/data.pkl, and it imports os.system");
    }

    // torch.save omits the checksums after set_crc32_options(False), and torch.load ignores them.
    [Fact]
    public void Inspect_ArchiveWithoutChecksums_IsInspectedLikeAnyOther()
    {
        var malicious = WeightBytes.Pickle("cos\nsystem\n(S'id'\ntR.");
        WriteFile("good.pt", ZipBytes.WithoutChecksums(ZipBytes.Archive(false)));
        WriteFile("bad.pt", ZipBytes.WithoutChecksums(ZipBytes.Archive(false, ("m/data.pkl", malicious))));
        var facts = Inspect();
        Assert.Empty(facts.Errors);
        var danger = Assert.Single(facts.Hazards, h => h.Reason.Contains(", and ", StringComparison.Ordinal));
        Assert.Equal("contains the pickle m/data.pkl, and it imports os.system", danger.Reason);
    }

    [Fact]
    public void Inspect_TextPickleInBinFile_IsDangerous()
    {
        WriteFile("pytorch_model.bin", WeightBytes.Pickle("cos\nsystem\n(S'id'\ntR", 0xFF, 0xFF));
        Assert.Contains(ModelSafetyLabels.DangerousPickle, Inspect().WeightMetadata.Hazards);
    }

    [Fact]
    public void Inspect_EndlessOpcodesInBinFile_AreNotReadToTheEnd()
    {
        var opcodes = new byte[(64 << 20) + 5];
        opcodes.AsSpan().Fill((byte)'N');
        WriteFile("raw.bin", opcodes);
        Assert.Contains(ModelSafetyLabels.DangerousPickle, Inspect().WeightMetadata.Hazards);
    }

    [Fact]
    public void Inspect_ZipBomb_StopsAtALimit()
    {
        var bomb = new byte[300 << 20];
        WeightBytes.Pickle(0x80, 4, 0x8E, 0, 0, 0, 0x20, 0, 0, 0, 0).CopyTo(bomb, 0);
        WriteFile("model.pt", ZipBytes.Archive(true, ("m/data.pkl", bomb)));
        var before = GC.GetAllocatedBytesForCurrentThread();
        var facts = Inspect();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
        Assert.Contains(facts.Hazards, h => h.Reason.Contains("decompresses to more than", StringComparison.Ordinal));
    }

    [Fact]
    public void Inspect_ZipWithAHugeDirectory_StopsAtALimit()
    {
        var name = new string('n', 60_000);
        var members = Enumerable.Range(0, 300).Select(n => ($"{n}{name}", Array.Empty<byte>()));

        AssertError("directory exceeds 16 MiB", ZipBytes.Archive(false, [.. members]));
    }

    [Fact]
    public void Inspect_DamagedArchives_AreErrors()
    {
        var archive = ZipBytes.Archive(true);
        AssertError("central directory is missing", archive[..^10]);
        var damaged = (byte[])archive.Clone();
        damaged[0] = (byte)'P';
        damaged.AsSpan(40, 20).Fill(0xFF);
        AssertError("is damaged", damaged);
        var altered = ZipBytes.Archive(false, ("m/data.pkl", WeightBytes.Pickle("S'weight'\n.")));
        altered[altered.AsSpan().IndexOf("weight"u8)] = (byte)'h';
        AssertError("checksum", altered);
        var cut = archive.AsSpan().IndexOf("PK\u0001\u0002"u8);
        AssertError("part of the archive is missing|directory", [.. archive[..20], .. archive[(cut - 20)..]]);
        var pickle = WeightBytes.TorchPickle()[..^1];
        AssertError("the pickle ends before its STOP", ZipBytes.Archive(false, ("m/data.pkl", pickle)));
    }

    [Fact]
    public void Inspect_FilesWithCode_AreReportedAsHazards()
    {
        WriteFile("config.json", """{"auto_map":{"AutoModel":"modeling.X"}}""");
        WriteFile("modeling.py", "class X: pass");
        WriteFile("run", "\u007fELF....");
        WriteFile("llama.llamafile", "MZqFpD='\n");
        WriteFile("start", "#!/bin/sh\n");
        WriteFile("model.keras", ZipBytes.Archive(true, ("config.json", """{"class_name": "Lambda"}"""u8.ToArray())));
        WriteFile("old.h5", "\u0089HDF\r\n\u001a\n" + new string(' ', 5000) + """ "class_name": "Lambda" """);
        WriteFile("script.pt", ZipBytes.Archive(
            false, ("m/code/__torch__.py", [1]), ("m/constants.pkl", WeightBytes.Pickle(0x80, 2, ")."))));
        var facts = Inspect();
        Assert.Equal(
            ["config.json", "llama.llamafile", "model.keras", "modeling.py", "old.h5", "run", "script.pt", "start"],
            facts.Hazards.Where(h => h.Label == ModelSafetyLabels.ContainsCode).Select(h => h.File)
                .Order(StringComparer.Ordinal));
        Assert.Equal(
            [ModelSafetyLabels.ContainsCode, ModelSafetyLabels.ContainsPickle],
            facts.WeightMetadata.Hazards.AsEnumerable());
    }

    [Fact]
    public void Inspect_BrokenConfig_IsOnlyANote()
    {
        WriteFile("config.json", "{\"architectures\": [");
        var facts = Inspect();
        Assert.Empty(facts.Errors);
        Assert.Contains("'config.json' cannot be read", Assert.Single(facts.Notes), StringComparison.Ordinal);
    }

    private void AssertError(string alternatives, byte[] archive)
    {
        WriteFile("model.pt", archive);
        var fault = Assert.Single(Inspect().Errors);
        Assert.Contains(alternatives.Split('|'), part => fault.Message.Contains(part, StringComparison.Ordinal));
    }

    private void WriteFile(string path, byte[] content) => _folder.Write(path, content);

    private void WriteFile(string path, string content) => WriteFile(path, Encoding.Latin1.GetBytes(content));

    private FolderScanResult Scan() => ModelFolderScanner.Run(_folder.Root);

    private ModelInspectionResult Inspect() => ModelInspector.Inspect(Scan());
}
