using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class StateFolderCheckTests : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly TempFolder _state = new();

    public StateFolderCheckTests()
    {
        File.WriteAllText(_state.At("node.key"), "secret");
        File.SetUnixFileMode(_state.At("node.key"), OwnerOnly);
        File.WriteAllText(_state.At("weightswarm.db"), "");
        File.SetUnixFileMode(_state.At("weightswarm.db"), OwnerOnly);
    }

    public void Dispose() => _state.Dispose();

    private IEnumerable<string> Names =>
        StateFolderCheck.FindProblems(_state.Root).Select(diagnostic => diagnostic.Kind.Name);

    [Fact]
    public void WorldReadableKey_IsReported_UntilModeIsFixed()
    {
        Assert.Empty(Names);
        File.SetUnixFileMode(_state.At("node.key"), OwnerOnly | UnixFileMode.OtherRead);
        Assert.Equal(["key-readable"], Names);
        File.SetUnixFileMode(_state.At("node.key"), OwnerOnly);
        Assert.Empty(Names);
    }

    [Fact]
    public void GroupWritableFolder_OwnedByRoot_IsCheckedAgainstTheKeysOwner()
    {
        RequireChown();
        File.SetUnixFileMode(_state.Root, (UnixFileMode)0b111_111_101);
        Directory.CreateDirectory(_state.At("lost+found"));
        FileOwner.Change(_state.At("node.key"), 0, 4321);
        var diagnostic = Assert.Single(StateFolderCheck.FindProblems(_state.Root));
        Assert.Equal($"sudo chown -R --reference={_state.At("node.key")} {_state.Root}", diagnostic.Command);
        FileOwner.Change(_state.At("weightswarm.db"), 0, 4321);
        Assert.Empty(Names);
    }

    [Fact]
    public void Database_OwnedByAnotherUser_IsReportedWithChownCommand()
    {
        RequireChown();
        var own = FileOwner.GetUserId(_state.Root);
        FileOwner.Change(_state.At("weightswarm.db"), own, 4321);
        var diagnostic = Assert.Single(StateFolderCheck.FindProblems(_state.Root));
        Assert.Equal("wrong-owner", diagnostic.Kind.Name);
        Assert.Contains("weightswarm.db", diagnostic.Text, StringComparison.Ordinal);
        Assert.Equal($"sudo chown -R --reference={_state.Root} {_state.Root}", diagnostic.Command);
        FileOwner.Change(_state.At("weightswarm.db"), 4321, own);
        Assert.Empty(Names);
    }

    private static void RequireChown() =>
        Prerequisites.Require(Privileges.CanActAsOtherUsers, "needs root with the capabilities to give a file away");
}
