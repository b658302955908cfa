using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Cli.Setup;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Setup;

/// <summary>The questions of <c>setup</c>, and the requests that the answers cause.</summary>
public sealed class SetupTests : IDisposable
{
    private static readonly string _invite = new NetworkInvite(new NetworkId(Hash256.Compute([1])), []).ToString();

    private readonly FakeMachine _machine = new(isRoot: false);
    private readonly StatusReply _status =
        new() { StateFolder = "/state", Inbound = new() { Reachability = "loopback" } };
    private string _hostName = "";

    public SetupTests()
    {
        Directory.CreateDirectory(_machine.Root + "/proc/self");
        File.WriteAllText(
            _machine.Root + "/proc/self/mountinfo",
            "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 8:17 / /mnt/disk2 rw - xfs /dev/sdb1 rw\n");
    }

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task Answers_CreateAPrivateNetwork_OnTheChosenDisk()
    {
        var (result, changes) = await RunAsync("\nn\nanna-nas\n2\n50 GB\n");
        Assert.Equal(0, result.Code);
        Assert.Contains("keys backup FOLDER", result.Out, StringComparison.Ordinal);
        Assert.Contains("Make it public, permanently?", result.Error, StringComparison.Ordinal);
        Assert.Matches(@"2 +/mnt/disk2 +xfs", result.Error);
        Assert.Equal(
            [
                new CreateNetworkRequest { Name = "my-network", Private = true },
                new SetLabelsRequest { Name = "anna-nas" },
                new DonateRequest { Bytes = 50_000_000_000, Path = "/mnt/disk2/weightswarm" },
            ],
            changes);
    }

    [Theory]
    [InlineData("attic.lan", "", "attic")]
    [InlineData("attic", "<b>\nshed", "shed")]
    [InlineData("attic", "none", null)]
    [InlineData("localhost", "", null)]
    [InlineData("3f9c01d8be10", "", null)]
    [InlineData("(none)", "", null)]
    public async Task HostName_IsOfferedAsTheName_IfItIdentifiesTheMachine(string host, string answer, string? name)
    {
        _hostName = host;
        var (result, changes) = await RunAsync($"\n\n{answer}\nnone\n");
        Assert.Equal(0, result.Code);
        Assert.Equal(name, changes.OfType<SetLabelsRequest>().SingleOrDefault()?.Name);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("/chosen\n", "/chosen")]
    public async Task OnlyDisk_IsNotAskedFor_ButAFolderCanBeChosen(string answer, string path)
    {
        File.WriteAllText(_machine.Root + "/proc/self/mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n");
        var (result, changes) = await RunAsync($"\n\n\n{answer}1GB\n");
        Assert.Equal(0, result.Code);
        Assert.Equal(new DonateRequest { Bytes = 1_000_000_000, Path = path }, changes[^1]);
    }

    [Fact]
    public async Task CreateOption_OnATerminal_StillAsksBeforeTheNetworkIsPublic()
    {
        var (_, changes) = await RunAsync("n\n", "--create", "home", "--name", "attic", "--donate", "none");
        Assert.Equal(new CreateNetworkRequest { Name = "home", Private = true }, changes[0]);
    }

    [Theory]
    [InlineData("untested", 0, false)]
    [InlineData("closed", 1, false)]
    [InlineData("closed", 0, true)]
    public async Task Summary_IsShort_AndAdvisesOnPortsOnlyIfTheNodeIsCutOff(string state, uint online, bool advises)
    {
        _status.Network = Samples.Network();
        _status.NodesOnline = online;
        _status.Inbound = new InboundInfo { Reachability = state, Answer = "no", Advice = { "Forward the ports." } };

        var (result, _) = await RunAsync("\nnone\n");

        Assert.Equal(advises, result.Out.Contains("Forward the ports.", StringComparison.Ordinal));
        Assert.DoesNotContain("Rules:", result.Out, StringComparison.Ordinal);
        Assert.InRange(result.Out.Count(c => c == '\n'), 5, 9);
    }

    [Theory]
    [InlineData("\n", 0, "keys restore FILE --replace")]
    [InlineData("n\n\nn\n\nnone\n", 1, "weightswarm --take-over")]
    public async Task LostNodesDisk_LeadsToAnOfferToRestoreIt(string answers, int changeCount, string advice)
    {
        var folder = Directory.CreateDirectory(_machine.Root + "/mnt/disk2/weightswarm").FullName;
        DonationMarkerFile.Create(NodeId.FromPublicKey("lost"u8), Guid.NewGuid()).Write(folder);

        var (result, changes) = await RunAsync(answers);

        Assert.Equal((0, changeCount), (result.Code, changes.Count));
        Assert.Contains("Restore that node from a backup? [Y/n]", result.Error, StringComparison.Ordinal);
        Assert.Contains(advice, result.Error.ReplaceLineEndings(" "), StringComparison.Ordinal);
    }

    [Fact]
    public async Task BadAnswers_AreAskedAgain()
    {
        var pasted = $"weightswarm network join {_invite} --at nas.example.org";
        var (result, changes) = await RunAsync($"wsw1typo\n\n\n{pasted}\n\n7\n1\n500\n9PB\n1GB\n");
        Assert.Equal(0, result.Code);
        Assert.All(
            ["mistyped", "'7' is neither", "has no unit", "does not fit"],
            reason => Assert.Contains(reason, result.Error, StringComparison.Ordinal));
        Assert.Equal(
            [
                new JoinNetworkRequest { Invite = pasted, At = { "nas.example.org" } },
                new DonateRequest { Bytes = 1_000_000_000 },
            ],
            changes);
    }

    [Theory]
    [InlineData("", "\n")]
    [InlineData("> ", "\n> ")]
    [InlineData("Hello,\n\nweightswarm network join\n", "\n\n")]
    public async Task WrappedInvite_IsReadToItsEnd(string start, string lineBreak)
    {
        var wrapped = string.Join(lineBreak, _invite.Chunk(30).Select(line => new string(line)));

        var (result, changes) = await RunAsync($"{start}{wrapped} --at{lineBreak}nas.example.org\n\nnone\n");

        Assert.Equal(0, result.Code);
        var join = Assert.IsType<JoinNetworkRequest>(Assert.Single(changes));
        Assert.Equal(_invite, $"{NetworkInvite.Parse(join.Invite, out _)}");
        Assert.Equal("nas.example.org", Assert.Single(join.At));
    }

    [Theory]
    [InlineData("/chosen\n51\n9PB\n51 MB")]
    [InlineData("/typo\n51 MB\n\n/chosen")]
    public async Task Typo_RepeatsOnlyItsOwnQuestion(string answers)
    {
        var (result, changes) = await RunAsync($"\nn\n\n{answers}\n");
        Assert.Equal(0, result.Code);
        Assert.Equal(
            [
                new CreateNetworkRequest { Name = "my-network", Private = true },
                new DonateRequest { Bytes = 51_000_000, Path = "/chosen" },
            ],
            changes);
    }

    [Fact]
    public async Task EndOfInput_IsNotAnAnswer()
    {
        var (result, changes) = await RunAsync("");
        Assert.Equal(130, result.Code);
        Assert.Empty(changes);
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("y\n1\n\n")]
    [InlineData("y\n1\n0\n")]
    public async Task ConfiguredNode_WithEmptyOrZeroAnswers_IsUnchanged(string answers)
    {
        _hostName = "attic";
        _status.Network = new NetworkInfo { CharterKnown = true };
        _status.Donations.Add(new DonationInfo { Path = "/state/donation", QuotaBytes = 1000, State = "draining" });
        var (result, changes) = await RunAsync(answers);
        Assert.Equal(0, result.Code);
        Assert.Empty(changes);
    }

    [Fact]
    public async Task YesOption_UsesTheDefaultFolder_AndPublishesNoName()
    {
        _hostName = "attic";
        var (result, changes) = await RunAsync(null, "--yes");
        Assert.Equal((0, 2), (result.Code, changes.Count));
        Assert.Equal(new CreateNetworkRequest { Name = "my-network" }, changes[0]);
        Assert.Empty(Assert.IsType<DonateRequest>(changes[1]).Path);
    }

    [Theory]
    [InlineData(null, "", "--invite INVITE or --create NAME")]
    [InlineData("\n\n\n\n\n\n", "--json", "--donate SIZE")]
    [InlineData(null, "--create a", "--donate SIZE")]
    [InlineData(null, "--create a --donate 500", "has no unit")]
    [InlineData(null, "--yes --name <b>", "not a valid name")]
    [InlineData(null, "--create a --invite b", "not both")]
    [InlineData(null, "--yes --at nas.example.org", "--at requires --invite")]
    [InlineData(null, "--invite b --private", "--private")]
    [InlineData(null, "--invite b --donate 1GB", "an invite starts with")]
    [InlineData(null, "--create a --donate 1GB --user anna", "only to the system service")]
    public async Task MissingOrBadOptions_ChangeNothing(string? answers, string options, string message)
    {
        var (result, changes) = await RunAsync(answers, options.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(2, result.Code);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
        Assert.Empty(changes);
    }

    [Fact]
    public async Task EmptyInvite_DoesNotStartANetwork()
    {
        var (result, changes) = await RunAsync(null, "--yes", "--invite", "");
        Assert.Equal(2, result.Code);
        Assert.Empty(changes);
    }

    [Theory]
    [InlineData(1_000_000, "none")]
    [InlineData(130_000_000, "65MB")]
    [InlineData(72_500_000_000, "36GB")]
    [InlineData(999_999_999_999, "490GB")]
    [InlineData(3_990_000_000_000, "1.9TB")]
    public void SuggestedSize_IsHalfTheFreeSpace_RoundedDown(long free, string size) =>
        Assert.Equal(size, DiskSpaceDonationStep.SuggestSize(free));

    private async Task<(CliResult Result, List<IMessage> Changes)> RunAsync(string? answers, params string[] options)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        List<IMessage> changes = [];
        daemon.Control.Replies = _ =>
        {
            var request = daemon.Control.Requests[^1];
            var reply = Apply(request);
            if (request is not StatusRequest) changes.Add(request);
            return new[] { reply }.ToAsyncEnumerable();
        };
        var run = new CliRun
        {
            IsTerminal = answers is not null,
            Answers = answers,
            Machine = _machine.Machine with { HostName = _hostName },
            Width = 200,
        };
        return (await daemon.RunAsync(run, ["setup", .. options]), changes);
    }

    private IMessage Apply(IMessage request)
    {
        if (request is SetLabelsRequest { Name: "<b>" })
            throw new RpcException(new Status(StatusCode.InvalidArgument, "the name is invalid"));
        if (request is CreateNetworkRequest or JoinNetworkRequest)
        {
            _status.Network = new NetworkInfo { CharterKnown = true, Founder = request is CreateNetworkRequest };
            _status.NodesKnown = request is JoinNetworkRequest ? 1u : 0;
            return new NetworkReply { Network = _status.Network };
        }
        return request switch
        {
            DonateRequest { Bytes: > 1UL << 50 } =>
                throw new RpcException(
                    new Status(StatusCode.FailedPrecondition, "it does not fit"),
                    new Metadata { { "weightswarm-code", "too-large" } }),
            DonateRequest { Path: "/typo" } =>
                throw new RpcException(new Status(StatusCode.FailedPrecondition, "it is not writable")),
            DonateRequest => new DonationsReply(),
            SetLabelsRequest => new LabelsReply(),
            _ => _status,
        };
    }
}
