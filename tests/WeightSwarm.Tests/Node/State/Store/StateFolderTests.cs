using System.Net.Sockets;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class StateFolderTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("755", "750")]
    [InlineData("1777", "1777")]
    public void Acquire_HidesNewAndExistingSecrets_EvenIfTheFolderStaysOpen(string before, string after)
    {
        var network = new NetworkId(Hash256.Compute("n"u8));
        File.SetUnixFileMode(_folder.Root, (UnixFileMode)Convert.ToInt32(before, 8));
        File.WriteAllText(_folder.At("weightswarm.db.damaged-1"), "");
        File.SetUnixFileMode(_folder.At("weightswarm.db.damaged-1"), (UnixFileMode)0b110_100_100);
        File.WriteAllBytes(_folder.At($"founder-{network}.key"), [7]);

        using var state = StateFolder.Acquire(_folder.Root);
        using var store = StoreFiles.Open(_folder);
        store.SaveBackup(default);

        Assert.Equal(after, Convert.ToString((int)File.GetUnixFileMode(_folder.Root), 8));
        Assert.DoesNotContain(StateFolder.ListDatabaseFiles(_folder.Root), file => SecretFiles.IsOpen(file));
        Assert.False(File.Exists(_folder.At($"founder-{network}.key")));
        Assert.Equal([7], File.ReadAllBytes(state.GetFounderKeyPath(network)));
    }

    [Fact]
    public void Acquire_MissingFolder_IsCreatedWithMode0750()
    {
        using var state = StateFolder.Acquire(_folder.At("a", "state") + "/");
        Assert.Equal(_folder.At("a", "state"), state.FolderPath);
        Assert.Equal("750", Convert.ToString((int)File.GetUnixFileMode(state.FolderPath), 8));
        Assert.Equal(_folder.At("a", "state", "control.sock"), state.ControlSocketPath);
        Assert.Equal(_folder.At("a", "state", "node.key"), state.NodeKeyPath);
        var network = new NetworkId(Hash256.Compute("n"u8));
        Assert.Matches("/a/state/founder-[0-9a-f]{16}.key$", state.GetFounderKeyPath(network));
    }

    [Fact]
    public void Acquire_LockedFolder_FailsWithPid_UntilReleased()
    {
        using (StateFolder.Acquire(_folder.Root))
        {
            var error = Assert.Throws<DaemonSetupException>(() => StateFolder.Acquire(_folder.Root));
            Assert.Equal($"a daemon already runs on {_folder.Root} (pid {Environment.ProcessId})", error.Message);
        }
        StateFolder.Acquire(_folder.Root).Dispose();
    }

    [Fact]
    public void Acquire_FileInPlaceOfFolder_Throws()
    {
        File.WriteAllText(_folder.At("file"), "");
        Assert.Contains(
            _folder.At("file"),
            Assert.Throws<DaemonSetupException>(() => StateFolder.Acquire(_folder.At("file"))).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void ControlSocketPath_AtLengthLimit_IsBindable()
    {
        var name = new string('x', StateFolder.MaxSocketPathBytes - $"{_folder.Root}//control.sock".Length);
        using var state = StateFolder.Acquire(_folder.At(name));
        Assert.Equal(StateFolder.MaxSocketPathBytes, StateFolder.GetControlSocketPath(state.FolderPath).Length);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(state.ControlSocketPath));
    }

    [Theory]
    [InlineData('x', 1)]
    [InlineData('é', 2)]
    public void ControlSocketPath_TooLong_ReportsLimitAndRemedy(char letter, int bytes)
    {
        var available = StateFolder.MaxSocketPathBytes - $"{_folder.Root}//control.sock".Length;
        var path = _folder.At(new string(letter, available / bytes + 1));
        var error = Assert.Throws<DaemonSetupException>(() => StateFolder.GetControlSocketPath(path));
        Assert.Contains("107", error.Message, StringComparison.Ordinal);
        Assert.Contains("--state DIR", error.Message, StringComparison.Ordinal);
        Assert.Throws<DaemonSetupException>(() => StateFolder.Acquire(path));
        Assert.False(Directory.Exists(path));
    }

    [Fact]
    public void RemoveStaleControlSocket_SocketOfACrashedDaemon_IsRemoved()
    {
        using var state = StateFolder.Acquire(_folder.Root);
        state.RemoveStaleControlSocket();
        using (var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            socket.Bind(new UnixDomainSocketEndPoint(state.ControlSocketPath));
            state.RemoveStaleControlSocket();
            Assert.False(Path.Exists(state.ControlSocketPath));
        }
        File.WriteAllText(state.ControlSocketPath, "somebody's");
        Assert.Throws<DaemonSetupException>(state.RemoveStaleControlSocket);
        Assert.True(File.Exists(state.ControlSocketPath));
    }

    [Theory]
    [InlineData(true, "/x", "/home/a", "/var/lib/weightswarm")]
    [InlineData(false, "/x", "/home/a", "/x/weightswarm")]
    [InlineData(false, "relative", "/home/a", "/home/a/.local/state/weightswarm")]
    [InlineData(false, "", "/home/a", "/home/a/.local/state/weightswarm")]
    [InlineData(false, null, "/home/a", "/home/a/.local/state/weightswarm")]
    public void GetDefaultPath_DependsOnUserAndEnvironment(bool isRoot, string? xdg, string? home, string path) =>
        Assert.Equal(path, StateFolder.GetDefaultPath(isRoot, name => name == "HOME" ? home : xdg));

    [Fact]
    public void GetDefaultPath_WithoutHome_SuggestsStateOption() => Assert.Contains(
        "--state DIR", Assert.Throws<DaemonSetupException>(() => StateFolder.GetDefaultPath(false, _ => null)).Message,
        StringComparison.Ordinal);
}
