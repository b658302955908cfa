using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Import.Add;

public sealed class FolderChangeCheckTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly FolderChangeCheck _rest = new(new Clock(TimeProvider.System));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Check_AFolderAtRest_IsRight()
    {
        _folder.Write("w", [1]);
        var scan = FolderScan.Run(_folder.Root);
        await CheckAsync(scan);
        Assert.Equal(["w"], scan.Files.Select(file => file.Path));
    }

    [Fact]
    public void CheckWriters_AFileThatIsOpenForWriting_IsRefusedByName()
    {
        var path = _folder.Write("w", [1]);
        var scan = FolderScan.Run(_folder.Root);
        using (File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))
            FolderChangeCheck.CheckWriters(scan);
        using var writer = File.Open(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite);
        var refusal = Assert.Throws<ControlException>(() => FolderChangeCheck.CheckWriters(scan));
        Assert.Equal(ControlExit.VerificationFailed, refusal.Exit);
        Assert.Contains($"'{path}' is being written", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("w", "changed")]
    [InlineData("new", "appeared")]
    public async Task Check_AFileThatChangedOrCame_IsRefusedByName(string name, string what)
    {
        _folder.Write("w", [1]);
        var scan = FolderScan.Run(_folder.Root);
        var path = _folder.Write(name, [1, 2]);
        var refusal = await Assert.ThrowsAsync<ControlException>(() => CheckAsync(scan));
        Assert.Contains($"'{path}' {what}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_AFileThatWent_IsRefusedByName()
    {
        var path = _folder.Write("w", [1]);
        _folder.Write("other", [1]);
        var scan = FolderScan.Run(_folder.Root);
        File.Delete(path);
        var refusal = await Assert.ThrowsAsync<ControlException>(() => CheckAsync(scan));
        Assert.Contains($"'{path}' disappeared", refusal.Message, StringComparison.Ordinal);
    }

    private Task CheckAsync(FolderScanResult scan) =>
        _rest.CheckAsync(scan, () => FolderScan.Run(_folder.Root), CancellationToken.None);
}
