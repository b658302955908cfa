using WeightSwarm.Cli;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Cli;

public sealed class RestoredFilesTests : IDisposable
{
    private const uint Somebody = 4321;

    private readonly TempFolder _temp = new();
    private readonly uint _daemon;

    public RestoredFilesTests() => _daemon = FileOwner.GetUserId(_temp.Root);

    public void Dispose() => _temp.Dispose();

    [Fact]
    public void RestoredFiles_AndTheFoldersMadeForThem_BelongToTheCaller()
    {
        // Only root can change a file's owner. For other users, this only checks that the owner is unchanged.
        var caller = Environment.IsPrivilegedProcess ? Somebody : _daemon;
        var earlier = Make("models/earlier.bin");
        var target = Path.Combine(_temp.Root, "models", "org", "tiny");
        var restored = new RestoredFiles(target);
        var made = new[] { Make("models/org/tiny/a.bin"), Make("models/org/tiny/onnx/b.bin") };
        var other = Make("models/org/tiny/notes.txt");

        restored.TransferOwnership(["a.bin", "onnx/b.bin"], _daemon, caller);

        Assert.All(
            [.. made, target, Path.Combine(target, "onnx"), Path.GetDirectoryName(target)!],
            path => Assert.Equal(caller, FileOwner.GetUserId(path)));
        Assert.All(
            [earlier, Path.GetDirectoryName(earlier)!, other],
            path => Assert.Equal(_daemon, FileOwner.GetUserId(path)));
    }

    [Fact]
    public void RestoredFiles_OfSomebodyElse_StayTheirs()
    {
        var path = Make("a.bin");
        new RestoredFiles(_temp.Root).TransferOwnership(["a.bin"], daemon: _daemon + 1, caller: Somebody);
        Assert.Equal(_daemon, FileOwner.GetUserId(path));
    }

    [Fact]
    public void Link_InPlaceOfARestoredFile_GivesNothingElseAway()
    {
        var secret = Make("private");
        File.CreateSymbolicLink(Path.Combine(_temp.Root, "a.bin"), secret);
        var caller = Environment.IsPrivilegedProcess ? Somebody : _daemon;
        new RestoredFiles(_temp.Root).TransferOwnership(["a.bin"], _daemon, caller);
        Assert.Equal(_daemon, FileOwner.GetUserId(secret));
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData("", 0)]
    [InlineData("1000", 1000)]
    public void Caller_IsWhoCalledSudo_ElseRoot(string? sudoUser, uint expected) =>
        Assert.Equal(expected, RestoredFiles.GetInvokingUser(_ => sudoUser));

    [Fact]
    public void Caller_WhoIsNoNumber_IsRefused() =>
        Assert.Equal(
            ExitCode.Usage, Assert.Throws<CliException>(() => RestoredFiles.GetInvokingUser(_ => "me")).ExitCode);

    private string Make(string path)
    {
        var full = Path.Combine(_temp.Root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(full)!);
        File.WriteAllText(full, "weights");
        return full;
    }
}
