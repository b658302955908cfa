using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Membership;

/// <summary>Errors for damaged invites, a second network, and commands that need a network.</summary>
public sealed class NetworkErrorTests : IAsyncLifetime
{
    private readonly WorkFolder _folder = new();
    private DaemonProcess _founder = null!, _other = null!;

    public async ValueTask InitializeAsync()
    {
        _founder = await DaemonProcess.StartAsync(_folder.At("founder"));
        _other = await DaemonProcess.StartAsync(_folder.At("other"));
    }

    public async ValueTask DisposeAsync()
    {
        await _founder.DisposeAsync();
        await _other.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Join_WithDamagedInvite_IsRejected()
    {
        await _founder.AskAsync("network", "create", "one", "--pace", "drill");
        var invite = (await _founder.AskAsync("invite")).GetProperty("invite").GetString()!;
        for (var at = 0; at < invite.Length; at += 7)
        {
            var mistyped = $"{invite[..at]}{(invite[at] == 'q' ? 'r' : 'q')}{invite[(at + 1)..]}";
            (await _other.RunAsync("network", "join", mistyped)).Failed(2, "bad-invite", "invite");
        }
        foreach (var truncated in new[] { invite[..^1], invite[..^6], invite[..10], "wsw1", "nonsense" })
            (await _other.RunAsync("network", "join", truncated)).Failed(2, "bad-invite", "invite");
        (await _other.RunAsync("network", "show")).Failed(5, "no-network", "network create", "network join");
        // The rejected attempts do not prevent a valid join.
        await _other.AskAsync("network", "join", invite);
    }

    [Fact]
    public async Task SecondNetwork_IsRejected_AndTheFirstIsKept()
    {
        var first = await _founder.AskAsync("network", "create", "one", "--pace", "drill");
        await _other.AskAsync("network", "create", "two", "--pace", "drill");
        var id = first.GetProperty("network").GetProperty("network_id").GetString()!;
        var invite = (await _other.AskAsync("invite")).GetProperty("invite").GetString()!;
        (await _founder.RunAsync("network", "join", invite)).Failed(5, "has-network", id, "--state");
        (await _founder.RunAsync("network", "create", "three")).Failed(5, "has-network", id, "--state");
        var now = await _founder.AskAsync("network", "show");
        Assert.Equal(id, now.GetProperty("network").GetProperty("network_id").GetString());
        Assert.Equal("one", now.GetProperty("network").GetProperty("name").GetString());
    }

    [Fact]
    public async Task Commands_WithoutNetwork_SuggestCreateOrJoin()
    {
        string[][] commands =
        [
            ["network", "show"], ["invite"], ["ls"], ["health"], ["plan"], ["peers"], ["show", "org/model"],
            ["why", "org/model"], ["restore", "org/model", _folder.At("out")],
            ["add", _folder.Path, "--name", "org/model", "--licence", "MIT"],
        ];
        foreach (var command in commands)
            (await _founder.RunAsync(command)).Failed(5, "no-network", "network create", "network join");
        Assert.False(Directory.Exists(_folder.At("out")));
        var status = await _founder.AskAsync("status");
        Assert.Equal(System.Text.Json.JsonValueKind.Null, status.GetProperty("network").ValueKind);
        Assert.Equal(_founder.Id, status.GetProperty("node_id").GetString());
        Assert.Equal(_founder.GossipPort, status.GetProperty("ports").GetProperty("gossip").GetInt32());
    }

    [Fact]
    public async Task Commands_WithUnknownModel_ReportNoSuchModel()
    {
        await _founder.AskAsync("network", "create", "one", "--pace", "drill");
        foreach (var command in new[] { "show", "why", "health" })
            (await _founder.RunAsync(command, "org/none")).Failed(3, "no-such-model", "org/none", "weightswarm ls");
        (await _founder.RunAsync("restore", "org/none", _folder.At("out"))).Failed(3, "no-such-model", "org/none");
        Assert.False(Directory.Exists(_folder.At("out")));
    }

    [Fact]
    public async Task Commands_WithoutDaemon_NameTheStateFolder()
    {
        await _founder.KillAsync();
        (await _founder.RunAsync("status")).Failed(4, "daemon-unreachable", _founder.State, "daemon");
    }
}
