using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Import.Add;

public sealed class WriteInProgressCheckTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly WriteInProgressCheck _check = new(new Clock(TimeProvider.System));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Check_UnchangedFolder_Passes()
    {
        _folder.Write("w", [1]);
        var scan = ModelFolderScanner.Run(_folder.Root);
        await CheckAsync(scan);
        Assert.Equal(["w"], scan.Files.Select(file => file.Path));
    }

    [Fact]
    public void CheckWriters_FileOpenForWriting_IsRejectedByName()
    {
        var path = _folder.Write("w", [1]);
        var scan = ModelFolderScanner.Run(_folder.Root);
        using (File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))
            WriteInProgressCheck.CheckWriters(scan);
        using var writer = File.Open(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite);
        var error = Assert.Throws<CommandException>(() => WriteInProgressCheck.CheckWriters(scan));
        Assert.Equal(ExitCode.VerificationFailed, error.ExitCode);
        Assert.Contains($"'{path}' is being written", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("w", "changed")]
    [InlineData("new", "appeared")]
    public async Task Check_ChangedOrNewFile_IsRejectedByName(string name, string change)
    {
        _folder.Write("w", [1]);
        var scan = ModelFolderScanner.Run(_folder.Root);
        var path = _folder.Write(name, [1, 2]);
        var error = await Assert.ThrowsAsync<CommandException>(() => CheckAsync(scan));
        Assert.Contains($"'{path}' {change}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_DeletedFile_IsRejectedByName()
    {
        var path = _folder.Write("w", [1]);
        _folder.Write("other", [1]);
        var scan = ModelFolderScanner.Run(_folder.Root);
        File.Delete(path);
        var error = await Assert.ThrowsAsync<CommandException>(() => CheckAsync(scan));
        Assert.Contains($"'{path}' disappeared", error.Message, StringComparison.Ordinal);
    }

    private Task CheckAsync(FolderScanResult scan) =>
        _check.CheckAsync(scan, () => ModelFolderScanner.Run(_folder.Root), CancellationToken.None);
}
