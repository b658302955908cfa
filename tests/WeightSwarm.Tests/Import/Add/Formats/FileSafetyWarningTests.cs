using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Tests.Formats.Files;

namespace WeightSwarm.Tests.Import.Add.Formats;

/// <summary>Hazard labels are derived from file contents, regardless of file names.</summary>
public sealed class FileSafetyWarningTests : IDisposable
{
    private static readonly byte[] _maliciousPickle = WeightBytes.Pickle("cos\nsystem\n(S'id'\ntR.");
    private static readonly byte[] _numbers = [.. Enumerable.Range(0, 5000).Select(i => (byte)(i * 37 % 251))];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void FilesWithoutCode_AreSafe()
    {
        WriteFile("model.safetensors", WeightBytes.SmallSafetensors());
        WriteFile("README.md", "caf\u00e9"u8.ToArray()[..^1]);
        WriteFile("LICENSE", "(c) Copyright 2020\nSomebody\nAll rights.\n"u8.ToArray());
        WriteFile("tokenizer.model", [0x0A, 0x0E, 0, 1, 2, 3]);
        WriteFile("picture.png", [0x89, .. "PNG\r\n"u8, .. _numbers]);
        WriteFile("w.npz", ZipBytes.Archive(true, ("a.npy", Npy("<f4", new byte[16]))));
        WriteFile("checkpoint", WeightBytes.SmallSafetensors());
        AssertLabels([ModelSafetyLabels.SafeFormatsOnly]);
    }

    [Theory]
    [InlineData("params_shard_0.bin")]
    [InlineData("model.xyz")]
    [InlineData("weights")]
    public void UnrecognisedContent_IsUnknown(string path)
    {
        WriteFile(path, _numbers);
        AssertLabels([ModelSafetyLabels.Unknown]);
    }

    [Theory]
    [InlineData("checkpoint")]
    [InlineData("model_state.pdparams")]
    [InlineData("a.dat")]
    public void Pickles_AreFoundUnderAnyName(string path)
    {
        WriteFile(path, WeightBytes.TorchPickle());
        AssertLabels([ModelSafetyLabels.ContainsPickle]);
        WriteFile(path, ZipBytes.Archive(false));
        AssertLabels([ModelSafetyLabels.ContainsPickle]);
        WriteFile(path, ZipBytes.Archive(false, ("m/data.pkl", _maliciousPickle)));
        AssertLabels([ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.DangerousPickle]);
    }

    [Fact]
    public void RawTensors_AreNeverPickles()
    {
        const int Seed = 7, Files = 20_000;
        var (random, data) = (new Random(Seed), new byte[1500]);
        for (var i = 0; i < Files; i++)
        {
            random.NextBytes(data);
            // The bytes of 4-bit weights cluster around 0x77, where most pickle opcodes are.
            if (i % 2 == 0)
                for (var at = 0; at < data.Length; at++)
                    data[at] = (byte)(NextNibble() << 4 | NextNibble());
            var file = ModelInspector.InspectRemote("params_shard_0.bin", data.Length, data);
            Assert.True(
                file is { Error: null, Hazards: [{ Label: ModelSafetyLabels.Unknown }] },
                $"seed {Seed}, file {i}: {file.Error} {string.Join(", ", file.Hazards)}");
        }

        int NextNibble() => random.Next(8) + random.Next(8);
    }

    [Fact]
    public void RawTensors_ThatResembleAPickleForLonger_AreUnknown()
    {
        byte[] text = [0x8C, 200, .. _numbers[..200]];
        byte[][] starts = [[.. text, .. text, 0x93], [0x80, 4, .. "R."u8], [0x78, 0x9C, 0xFF], [0x78, 0xBB]];
        foreach (var start in starts)
        {
            WriteFile("params_shard_0.bin", [.. start, 0xFF, .. _numbers]);
            AssertLabels([ModelSafetyLabels.Unknown]);
        }
    }

    [Fact]
    public void MaliciousPickles_AreFoundInEveryProtocol_WhateverFollowsTheCall()
    {
        const int Seed = 11, Files = 3000;
        var (random, longName) = (new Random(Seed), string.Concat(Enumerable.Repeat("path.os.", 20)) + "system");
        byte[][] calls =
        [
            WeightBytes.Pickle("cos\nsystem\n(S'id'\ntR"),
            WeightBytes.Pickle("(S'id'\nios\nsystem\n"),
            WeightBytes.Pickle("(cposix\nsystem\nq", 0, "U", 2, "ido"),
            WeightBytes.Pickle(0x8C, 2, "os", 0x94, 0x8C, 6, "system", 0x94, 0x93, 0x8C, 2, "id", 0x85, "R"),
            WeightBytes.Pickle("V\\u006fs\nVsystem\n", 0x93, "(Vid\ntR"),
            WeightBytes.Pickle(0x8C, 2, "os", 0x8C, longName.Length, longName, 0x93, "(Vid\ntR"),
        ];
        for (var i = 0; i < Files; i++)
        {
            // Protocols 0 and 1 have no PROTO opcode.
            var protocol = (byte)random.Next(6);
            byte[] start = protocol < 2 ? [] : [0x80, protocol];
            var (padding, rest) = (NextBytes(random.Next(40_000)), NextBytes(random.Next(3) * random.Next(50)));
            byte[] data =
            [
                .. start, (byte)'T', .. BitConverter.GetBytes(padding.Length), .. padding, (byte)'0',
                .. calls[i % calls.Length], .. rest,
            ];
            Assert.True(
                ModelInspector.InspectRemote("model.bin", data.Length, data).Hazards
                    .Any(hazard => hazard.Label == ModelSafetyLabels.DangerousPickle),
                $"seed {Seed}, file {i}");
        }

        byte[] NextBytes(int count)
        {
            var bytes = new byte[count];
            random.NextBytes(bytes);
            return bytes;
        }
    }

    [Fact]
    public void ImportAfterAHugeValue_IsNamed()
    {
        const int ValueBytes = 100 << 20;
        using (var file = File.Create(_folder.Path("model.bin")))
        {
            file.Write([(byte)'T', .. BitConverter.GetBytes(ValueBytes)]);
            file.Position += ValueBytes;
            file.Write(_maliciousPickle);
        }
        Assert.Contains(Inspect().Hazards, hazard => hazard.Reason.EndsWith("os.system", StringComparison.Ordinal));
    }

    [Fact]
    public void ArraysOfObjects_ArePickles()
    {
        WriteFile("w.npy", Npy("|O", WeightBytes.TorchPickle()));
        AssertLabels([ModelSafetyLabels.ContainsPickle]);
        _folder.Write("w.npy", Npy("<f4", new byte[16]));
        foreach (var deflated in (bool[])[false, true])
        {
            WriteFile("w.npz", ZipBytes.Archive(
                deflated, ("a.npy", Npy("<f4", new byte[16])), ("b.npy", Npy("|O", WeightBytes.TorchPickle()))));
            AssertLabels([ModelSafetyLabels.ContainsPickle]);
            WriteFile("w.npz", ZipBytes.Archive(deflated, ("b.npy", Npy("|O", _maliciousPickle))));
            AssertLabels([ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.DangerousPickle]);
        }
    }

    [Fact]
    public void TorchTarArchive_IsInspected()
    {
        WriteFile(
            "model.pth", Tar(("sys_info", WeightBytes.Pickle(0x80, 2, "}.")), ("pickle", WeightBytes.TorchPickle())));
        AssertLabels([ModelSafetyLabels.ContainsPickle]);
        WriteFile("model.pth", Tar(("pickle", WeightBytes.Pickle(0x80, 2, "cos\nsystem\n(S'id'\ntR."))));
        AssertLabels([ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.DangerousPickle]);
        WriteFile("model.pth", Tar(("weights.ckpt", ZipBytes.Archive(false)))[..700]);
        Assert.Contains("truncated", Assert.Single(Inspect().Errors).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void CompressedPickles_AreInflated()
    {
        WriteFile("m.joblib", ZLib(WeightBytes.TorchPickle()));
        AssertLabels([ModelSafetyLabels.ContainsPickle]);
        WriteFile("m.joblib", ZLib(_maliciousPickle));
        AssertLabels([ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.DangerousPickle]);
        WriteFile("m.joblib", [.. "BZh91AY&SY"u8, .. _numbers]);
        AssertLabels([ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.Unknown]);
    }

    [Fact]
    public void JoblibPickleWithEmbeddedArray_IsUnknownButNotAnError()
    {
        WriteFile("m.joblib", WeightBytes.Pickle(
            0x80, 3, "cjoblib.numpy_pickle\nNumpyArrayWrapper\n", "q", 0, ")", 0x81, "}(X", 1, 0, 0, 0, "aK", 1, "ub",
            0xFF, 0xFF, 0xFF, 0xFF));
        Assert.Empty(Inspect().Errors);
        AssertLabels([ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.Unknown]);
    }

    [Fact]
    public void KerasWithTorchModule_IsDangerous()
    {
        WriteFile(
            "m.keras", ZipBytes.Archive(true, ("config.json", """{"class_name": "TorchModuleWrapper"}"""u8.ToArray())));
        AssertLabels([ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.DangerousPickle]);
    }

    [Fact]
    public void TrainingArguments_AreAHarmlessPickle()
    {
        _folder.Write("model.safetensors", WeightBytes.SmallSafetensors());
        WriteFile("training_args.bin", ZipBytes.Archive(false, ("a/data.pkl", WeightBytes.Pickle(
            0x80, 2, "cmy.project\nMyTrainingArguments\n)", 0x81, "}(U", 1, "s",
            "ctransformers.trainer_utils\nIntervalStrategy\nU", 5, "steps", 0x85, "RU", 1, "d",
            "ctorch\ndevice\nU", 3, "cpu", 0x85, "Rub."))));
        AssertLabels([ModelSafetyLabels.ContainsPickle]);
        Assert.Equal("training_args.bin", Assert.Single(Inspect().Hazards).File);
    }

    private void WriteFile(string path, byte[] content) => _folder.Write(path, content);

    private ModelInspectionResult Inspect() => ModelInspector.Inspect(ModelFolderScanner.Run(_folder.Root));

    private void AssertLabels(string[] expected) =>
        Assert.Equal(expected, Inspect().WeightMetadata.Hazards.AsEnumerable());

    private static byte[] Npy(string dtype, byte[] data)
    {
        var header = Encoding.ASCII.GetBytes($"{{'descr': '{dtype}', 'fortran_order': False, 'shape': (4,), }}\n");
        return [0x93, .. "NUMPY"u8, 1, 0, (byte)header.Length, 0, .. header, .. data];
    }

    private static byte[] ZLib(byte[] content)
    {
        using var packed = new MemoryStream();
        using (var stream = new ZLibStream(packed, CompressionLevel.Optimal)) stream.Write(content);
        return packed.ToArray();
    }

    private static byte[] Tar(params (string Name, byte[] Content)[] members)
    {
        using var bytes = new MemoryStream();
        using (var tar = new TarWriter(bytes, TarEntryFormat.Pax, leaveOpen: true))
            foreach (var (name, content) in members)
            {
                using var data = new MemoryStream(content);
                tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = data });
            }
        return bytes.ToArray();
    }
}
