using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Tests.Core.Content.Formats;

namespace WeightSwarm.Tests.Node.Import.Add.Formats;

/// <summary>Hazard labels are derived from file contents, regardless of file names.</summary>
public sealed class HazardTests : IDisposable
{
    private static readonly byte[] _evil = WeightBytes.Pickle("cos\nsystem\n(S'id'\ntR.");
    private static readonly byte[] _numbers = [.. Enumerable.Range(0, 5000).Select(i => (byte)(i * 37 % 251))];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void FilesWithoutCode_AreSafe()
    {
        Put("model.safetensors", WeightBytes.SmallSafetensors());
        Put("README.md", "caf\u00e9"u8.ToArray()[..^1]);
        Put("LICENSE", "(c) Copyright 2020\nSomebody\nAll rights.\n"u8.ToArray());
        Put("tokenizer.model", [0x0A, 0x0E, 0, 1, 2, 3]);
        Put("picture.png", [0x89, .. "PNG\r\n"u8, .. _numbers]);
        Put("w.npz", ZipBytes.Archive(true, ("a.npy", Npy("<f4", new byte[16]))));
        Put("checkpoint", WeightBytes.SmallSafetensors());
        Labels([HazardLabels.SafeFormatsOnly]);
    }

    [Theory]
    [InlineData("params_shard_0.bin")]
    [InlineData("model.xyz")]
    [InlineData("weights")]
    public void BytesThatNobodyUnderstands_AreUnknown(string path)
    {
        Put(path, _numbers);
        Labels([HazardLabels.Unknown]);
    }

    [Theory]
    [InlineData("checkpoint")]
    [InlineData("model_state.pdparams")]
    [InlineData("a.dat")]
    public void Pickles_AreFoundUnderAnyName(string path)
    {
        Put(path, WeightBytes.TorchPickle());
        Labels([HazardLabels.ContainsPickle]);
        Put(path, ZipBytes.Archive(false));
        Labels([HazardLabels.ContainsPickle]);
        Put(path, ZipBytes.Archive(false, ("m/data.pkl", _evil)));
        Labels([HazardLabels.ContainsPickle, HazardLabels.DangerousPickle]);
    }

    [Fact]
    public void ArraysOfObjects_ArePickles()
    {
        Put("w.npy", Npy("|O", WeightBytes.TorchPickle()));
        Labels([HazardLabels.ContainsPickle]);
        _folder.Write("w.npy", Npy("<f4", new byte[16]));
        foreach (var deflated in (bool[])[false, true])
        {
            Put("w.npz", ZipBytes.Archive(
                deflated, ("a.npy", Npy("<f4", new byte[16])), ("b.npy", Npy("|O", WeightBytes.TorchPickle()))));
            Labels([HazardLabels.ContainsPickle]);
            Put("w.npz", ZipBytes.Archive(deflated, ("b.npy", Npy("|O", _evil))));
            Labels([HazardLabels.ContainsPickle, HazardLabels.DangerousPickle]);
        }
    }

    [Fact]
    public void TarOfTorch_IsLookedInto()
    {
        Put("model.pth", Tar(("sys_info", WeightBytes.Pickle(0x80, 2, "}.")), ("pickle", WeightBytes.TorchPickle())));
        Labels([HazardLabels.ContainsPickle]);
        Put("model.pth", Tar(("pickle", WeightBytes.Pickle(0x80, 2, "cos\nsystem\n(S'id'\ntR."))));
        Labels([HazardLabels.ContainsPickle, HazardLabels.DangerousPickle]);
        Put("model.pth", Tar(("weights.ckpt", ZipBytes.Archive(false)))[..700]);
        Assert.Contains("truncated", Assert.Single(Inspect().Errors).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void CompressedPickles_AreInflated()
    {
        Put("m.joblib", ZLib(WeightBytes.TorchPickle()));
        Labels([HazardLabels.ContainsPickle]);
        Put("m.joblib", ZLib(_evil));
        Labels([HazardLabels.ContainsPickle, HazardLabels.DangerousPickle]);
        Put("m.joblib", [.. "BZh91AY&SY"u8, .. _numbers]);
        Labels([HazardLabels.ContainsPickle, HazardLabels.Unknown]);
    }

    [Fact]
    public void ArrayWithinAPickleOfJoblib_EndsWhatIsKnownAndIsNoFault()
    {
        Put("m.joblib", WeightBytes.Pickle(
            0x80, 3, "cjoblib.numpy_pickle\nNumpyArrayWrapper\n", "q", 0, ")", 0x81, "}(X", 1, 0, 0, 0, "aK", 1, "ub",
            0xFF, 0xFF, 0xFF, 0xFF));
        Assert.Empty(Inspect().Errors);
        Labels([HazardLabels.ContainsPickle, HazardLabels.Unknown]);
    }

    [Fact]
    public void KerasWithAModuleOfTorch_IsDangerous()
    {
        Put("m.keras", ZipBytes.Archive(true, ("config.json", """{"class_name": "TorchModuleWrapper"}"""u8.ToArray())));
        Labels([HazardLabels.ContainsPickle, HazardLabels.DangerousPickle]);
    }

    [Fact]
    public void SettingsOfATrainer_AreAPickleThatIsNamedAndNoDanger()
    {
        _folder.Write("model.safetensors", WeightBytes.SmallSafetensors());
        Put("training_args.bin", ZipBytes.Archive(false, ("a/data.pkl", WeightBytes.Pickle(
            0x80, 2, "cmy.project\nMyTrainingArguments\n)", 0x81, "}(U", 1, "s",
            "ctransformers.trainer_utils\nIntervalStrategy\nU", 5, "steps", 0x85, "RU", 1, "d",
            "ctorch\ndevice\nU", 3, "cpu", 0x85, "Rub."))));
        Labels([HazardLabels.ContainsPickle]);
        Assert.Equal("training_args.bin", Assert.Single(Inspect().Hazards).File);
    }

    private void Put(string path, byte[] content) => _folder.Write(path, content);

    private ModelInspection Inspect() => ModelInspector.Inspect(FolderScan.Run(_folder.Root));

    private void Labels(string[] expected) => Assert.Equal(expected, Inspect().Facts.Hazards.AsEnumerable());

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
