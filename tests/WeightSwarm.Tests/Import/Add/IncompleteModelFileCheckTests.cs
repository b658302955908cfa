using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Runtime;
using static WeightSwarm.Tests.Node.Lifecycle.Recovery.TestDisks;

namespace WeightSwarm.Tests.Import.Add;

public sealed class IncompleteModelFileCheckTests : IDisposable
{
    private readonly Node.State.Store.TempFolder _temp = new();

    public void Dispose() => _temp.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AnyPathIntoADonation_IsRejected_EvenWithForce(bool metadata)
    {
        var folder = Write(_temp.At("disk"), ..4, metadata: metadata);
        var files = Path.Combine(folder, TorrentName);
        Directory.CreateSymbolicLink(_temp.At("link"), files);
        string[] paths = [_temp.At("disk"), folder, files, Path.Combine(files, Weights), _temp.At("link")];
        Assert.All(paths, path => AssertRejected(path, force: true));
    }

    [Theory]
    [InlineData(0, TorrentName)]
    [InlineData(2, "renamed")]
    public void FilesCopiedOutOfADonation_NeedForce(int cut, string name)
    {
        Directory.Move(Path.Combine(Write(_temp.At("disk"), ..4, cut), TorrentName), _temp.At(name));
        AssertRejected(_temp.At(name), force: false);
        Assert.NotEmpty(Plan(_temp.At(name), force: true).Scan.Files);
    }

    [Fact]
    public void RenamedWeights_ThatEndAtAPieceBoundary_NeedForce()
    {
        WriteSparse(dataBytes: 1 << 20);
        AssertRejected(_temp.Root, force: false);
    }

    [Fact]
    public void OtherSparseFiles_AreAcceptedWithAWarning()
    {
        WriteSparse(dataBytes: 5000);
        Assert.Contains("has holes", Assert.Single(Plan(_temp.Root, force: false).Notes));
    }

    private void WriteSparse(int dataBytes)
    {
        using var file = File.Create(_temp.At("model.safetensors"));
        file.Write([.. Enumerable.Repeat((byte)1, dataBytes)]);
        file.SetLength(1 << 22);
    }

    private static AddModelPlan Plan(string path, bool force) =>
        AddModelPlan.Create(new(path, new() { Name = "org/other", Licence = "MIT", Force = force }), default);

    private static void AssertRejected(string path, bool force) =>
        Assert.Equal("donated-files", Assert.Throws<CommandException>(() => Plan(path, force)).Code.ToName());
}
