using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Control.Replies;

/// <summary>Scripts see the names of these enums' members, so a rename must fail a test.</summary>
public sealed class ReleasedNamesTests
{
    [Fact]
    public void States_KeepTheirNames()
    {
        AssertNames<ModelLossRisk>("safe thin arriving endangered unreachable critical lost");
        AssertNames<ModelState>("active withdrawn proposed local");
        AssertNames<JobState>("running waiting done failed");
        AssertNames<OfferState>("not-offered offered refused catalogued");
        AssertNames<DependencyState>("none proposed fetching partial");
        AssertNames<ReportedStanding>("counted unconfirmed unapproved blocked-here blocked over-limit absent");
        AssertNames<DonationState>("present away returning draining");
        AssertNames<FollowStatus>("preserved queued skipped");
        AssertNames<SharingStatus>("missing few safe shared proposed");
        AssertNames<FileVerificationStatus>("intact corrupt missing wrong-size unreadable");
        AssertNames<ReplicationPlanAction>("take fetch cancel wait blocked keep");
        AssertNames<ReleasePhase>("waiting announced collecting backing-off");
        AssertNames<AddPhase>("waiting resolving checking downloading scanning inspecting hashing cataloguing");
        AssertNames<RestorePhase>("locating comparing checking copying fetching verifying publishing over-cap");
    }

    [Theory]
    [InlineData(1, """
        bad-job cancelled disk donation-gone download-gone failure folder-not-made io mount-failed no-hub no-result
        not-confirmed not-writable old-daemon program-failed publish setup store store-damaged unreadable
        """)]
    [InlineData(2, """
        ambiguous bad-address bad-backup bad-copies bad-deadline bad-domains bad-drill bad-duration bad-environment
        bad-find bad-glob bad-hash bad-hazard bad-hub bad-invite bad-kind bad-label bad-licence bad-limit bad-magnet
        bad-model bad-name bad-number bad-origin bad-pace bad-password bad-path bad-pattern bad-pieces bad-rate
        bad-reason bad-receiver bad-revision bad-scope bad-share bad-size bad-slice bad-take-over bad-torrent bad-url
        bad-what-if bad-when configuration empty include-leaves-nothing-out invalid-argument no-criterion no-folder
        no-home no-licence no-model no-name no-rate no-state-folder no-weights not-a-folder own-address own-node
        path-not-representable several-files several-models several-revisions state-folder-path-too-long too-many-files
        too-many-globs too-many-models too-many-rules two-revisions unknown-licence unsuitable usage
        """)]
    [InlineData(3, """
        gone no-proof no-receiver no-such-donation no-such-file no-such-job no-such-model no-such-node no-such-path
        no-such-proposal no-such-receiver no-such-revision no-such-rule no-such-source no-such-user not-found not-held
        not-on-site
        """)]
    [InlineData(4, "daemon-not-permitted daemon-unreachable")]
    [InlineData(5, """
        address-refused busy clock-wrong copy-failed daemon-file declined disabled donated donated-files
        donation-returned draining exists folder-out-of-reach folder-taken gated has-key has-network has-spare-node
        in-place in-use is-configured is-curator keys mount-options name-taken needs-root no-curator no-founder no-gguf
        no-link no-network not-alone not-joined not-let-in not-on-volume not-permitted not-readable not-this-page
        not-yours other-network other-site other-volume outside-link over-budget overridden password-from-file
        permission-denied private private-network proposal-changed read-only refused rejected split-gguf
        stays-on-loopback system-folder too-many-curators too-many-members too-many-proposals too-many-receivers
        too-small unexpected-file unsafe-folder unshared unwanted volume-busy whole-home withdrawn
        """)]
    [InlineData(6, """
        broken-weights changed checksum-mismatch corrupt differs proof-refused site-changed site-invalid unfinished
        verification-failed wrong-bytes wrong-site-key
        """)]
    [InlineData(7, """
        hub-unreachable incomplete incomplete-upload less-than-a-slice metainfo-not-here network-changed no-charter
        no-content no-metainfo no-peer no-rules no-seeder not-here not-synchronised proof-not-here seeder-left
        site-unreachable stopped stopping timed-out timeout unavailable
        """)]
    [InlineData(8, "file-too-large no-room no-space too-large")]
    [InlineData(130, "interrupted")]
    public void ErrorCodes_KeepTheirNamesAndExitCodes(int exitCode, string names)
    {
        var implying = Enum.GetValues<ErrorCode>().Select(code => new CommandException(code, "message"))
            .Where(error => (int)error.ExitCode == exitCode).Select(error => error.CodeName);

        Assert.Empty(names.Split(' ', '\n').Except(implying));
    }

    [Fact]
    public void ValuesOfANewerDaemon_AreUnknown_ButPassedOn()
    {
        var error = DaemonErrorMapper.From(
            new RpcException(new Status(StatusCode.Unknown, "x"), new Metadata { { "weightswarm-code", "newer" } }));

        Assert.Equal(ErrorCode.Failure, error.Code);
        Assert.Equal("newer", new CommandException(error, "with a hint").CodeName);
        Assert.Null(new JobInfo { State = "newer" }.GetState());
    }

    private static void AssertNames<T>(string names)
        where T : struct, Enum =>
        Assert.All(names.Split(' ', '\n'), name => Assert.Equal(name, EnumNames.Parse<T>(name)?.ToName()));
}
