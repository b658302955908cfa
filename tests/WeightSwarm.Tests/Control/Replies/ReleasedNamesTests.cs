using Grpc.Core;
using WeightSwarm.Cli;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Adopt;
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
        AssertNames<ModelLossRisk>("safe thin endangered unreachable critical lost");
        AssertNames<ModelState>("active withdrawn proposed local");
        AssertNames<JobState>("running waiting done failed");
        AssertNames<OfferState>("not-offered offered refused catalogued");
        AssertNames<DependencyState>("none proposed fetching unwatched partial");
        AssertNames<ReportedStanding>("counted unconfirmed unapproved blocked-here blocked over-limit absent");
        AssertNames<DonationState>("present away returning draining");
        AssertNames<FollowStatus>("preserved queued skipped");
        AssertNames<SharingStatus>("missing few safe shared proposed unknown");
        AssertNames<FileVerificationStatus>("intact corrupt missing wrong-size unreadable");
        AssertNames<ReplicationPlanAction>("take fetch cancel wait blocked keep");
        AssertNames<ReleasePhase>("waiting announced collecting backing-off");
        AssertNames<AddPhase>("waiting resolving checking downloading scanning inspecting hashing cataloguing");
        AssertNames<RestorePhase>("locating comparing checking copying fetching verifying publishing over-cap");
    }

    [Fact]
    public void ErrorCodes_KeepTheirNames() => AssertNames<ErrorCode>("""
        address-refused ambiguous bad-address bad-backup bad-copies bad-deadline bad-domains bad-drill bad-duration
        bad-environment bad-find bad-glob bad-hash bad-hazard bad-hub bad-invite bad-job bad-kind bad-label bad-licence
        bad-limit bad-magnet bad-model bad-name bad-number bad-origin bad-pace bad-password bad-path bad-pattern
        bad-pieces bad-rate bad-reason bad-receiver bad-revision bad-scope bad-share bad-size bad-slice bad-take-over
        bad-torrent bad-url bad-what-if bad-when broken-weights busy cancelled changed checksum-mismatch clock-wrong
        configuration copy-failed corrupt daemon-file daemon-not-permitted daemon-unreachable declined differs disabled
        disk donated donated-files donation-gone donation-returned download-gone draining empty exists failure
        file-too-large folder-not-made folder-out-of-reach folder-taken gated gone has-key has-network has-spare-node
        hub-unreachable in-place in-use include-leaves-nothing-out incomplete incomplete-upload interrupted
        invalid-argument io is-configured is-curator keys less-than-a-slice metainfo-not-here mount-failed mount-options
        name-taken needs-root network-changed no-charter no-content no-criterion no-curator no-folder no-founder no-gguf
        no-home no-hub no-licence no-link no-metainfo no-model no-name no-network no-peer no-proof no-rate no-receiver
        no-result no-room no-rules no-seeder no-space no-state-folder no-such-donation no-such-file no-such-job
        no-such-model no-such-node no-such-path no-such-proposal no-such-receiver no-such-revision no-such-rule
        no-such-source no-such-user no-weights not-a-folder not-alone not-confirmed not-found not-held not-here
        not-joined not-let-in not-on-site not-on-volume not-permitted not-readable not-synchronised not-this-page
        not-writable not-yours old-daemon other-network other-site other-volume outside-link over-budget overridden
        own-address own-node password-from-file path-not-representable permission-denied private private-network
        program-failed proof-not-here proof-refused proposal-changed publish read-only refused rejected seeder-left
        setup several-files several-models several-revisions site-changed site-invalid site-unreachable split-gguf
        state-folder-path-too-long stays-on-loopback stopped stopping store store-damaged system-folder timed-out
        timeout too-large too-many-curators too-many-files too-many-globs too-many-members too-many-models
        too-many-proposals too-many-receivers too-many-rules too-small two-revisions unavailable unexpected-file
        unfinished unknown-licence unreadable unsafe-folder unshared unsuitable unwanted usage verification-failed
        volume-busy whole-home withdrawn wrong-bytes wrong-site-key
        """);

    [Fact]
    public void ValuesOfANewerDaemon_AreUnknown_ButPassedOn()
    {
        var error = DaemonErrorMapper.From(
            new RpcException(new Status(StatusCode.Unknown, "x"), new Metadata { { "weightswarm-code", "newer" } }));

        Assert.Equal((null, "newer"), (error.Code, new CliException(error, "with a hint").CodeName));
        Assert.Null(new JobInfo { State = "newer" }.GetState());
    }

    private static void AssertNames<T>(string names)
        where T : struct, Enum =>
        Assert.All(names.Split(' ', '\n'), name => Assert.Equal(name, EnumNames.Parse<T>(name)?.ToName()));
}
