using WeightSwarm.Cli.Connection;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Cli;

public sealed class RestoredFileOwnerChangerTests : IDisposable
{
    private const uint OtherUser = 4321;

    private readonly TempFolder _temp = new();
    private readonly uint _daemon;

    public RestoredFileOwnerChangerTests() => _daemon = FileOwner.GetUserId(_temp.Root);

    public void Dispose() => _temp.Dispose();

    [Fact]
    public void RestoredFiles_AndCreatedFolders_BelongToTheCaller()
    {
        // Without the privilege to change a file's owner, this only checks that the owner is unchanged.
        var caller = Privileges.CanActAsOtherUsers ? OtherUser : _daemon;
        var earlier = CreateFile("models/earlier.bin");
        var target = Path.Combine(_temp.Root, "models", "org", "tiny");
        var restored = new RestoredFileOwnerChanger(target);
        var created = new[] { CreateFile("models/org/tiny/a.bin"), CreateFile("models/org/tiny/onnx/b.bin") };
        var other = CreateFile("models/org/tiny/notes.txt");

        restored.TransferOwnership(["a.bin", "onnx/b.bin"], _daemon, caller);

        Assert.All(
            [.. created, target, Path.Combine(target, "onnx"), Path.GetDirectoryName(target)!],
            path => Assert.Equal(caller, FileOwner.GetUserId(path)));
        Assert.All(
            [earlier, Path.GetDirectoryName(earlier)!, other],
            path => Assert.Equal(_daemon, FileOwner.GetUserId(path)));
    }

    [Fact]
    public void Files_NotOwnedByTheDaemon_KeepTheirOwner()
    {
        var path = CreateFile("a.bin");
        new RestoredFileOwnerChanger(_temp.Root).TransferOwnership(["a.bin"], daemon: _daemon + 1, caller: OtherUser);
        Assert.Equal(_daemon, FileOwner.GetUserId(path));
    }

    [Fact]
    public void Link_InPlaceOfARestoredFile_IsNotFollowed()
    {
        var secret = CreateFile("private");
        File.CreateSymbolicLink(Path.Combine(_temp.Root, "a.bin"), secret);
        var caller = Privileges.CanActAsOtherUsers ? OtherUser : _daemon;
        new RestoredFileOwnerChanger(_temp.Root).TransferOwnership(["a.bin"], _daemon, caller);
        Assert.Equal(_daemon, FileOwner.GetUserId(secret));
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData("", 0)]
    [InlineData("1000", 1000)]
    public void InvokingUser_IsTheSudoUser_OrRoot(string? sudoUser, uint expected) =>
        Assert.Equal(expected, InvokingSudoUser.Find(_ => sudoUser, isRoot: true)?.Id ?? 0);

    [Fact]
    public void InvokingUser_NotNumeric_IsRejected() =>
        Assert.Equal(
            ExitCode.Usage,
            Assert.Throws<CommandException>(() => InvokingSudoUser.Find(_ => "me", isRoot: true)).ExitCode);

    private string CreateFile(string path)
    {
        var full = Path.Combine(_temp.Root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(full)!);
        File.WriteAllText(full, "weights");
        return full;
    }
}
