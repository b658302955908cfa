using Google.Protobuf;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class CommitAttachmentTests
{
    private static readonly CatalogueEntry _entry =
        NamedEntry.Create("org/m", Commit(0), 1) with { Aliases = OnMain(0), RepositoryId = "first" };

    [Fact]
    public void Codec_KeepsAttachments_AndSkipsInvalidOnesWithoutRejectingTheEntry()
    {
        var body = RecordBodyCodec.MapEntry(_entry.Attach([Create(1), Create(2) with { Model = "org/renamed" }]));
        var hostile = body.Clone();
        hostile.Attachments.Add(new V1.Attachment(body.Attachments[0]) { Revision = "../x" });
        hostile.Attachments.Add(new V1.Attachment(body.Attachments[0]) { Model = "a b" });
        hostile.Attachments.Add(new V1.Attachment(body.Attachments[0]) { Revision = Commit(0) });
        hostile.Attachments.Add(new V1.Attachment { Revision = Commit(3) });

        Assert.Equal(body, RecordBodyCodec.MapEntry(RecordBodyCodec.ParseEntry(hostile.ToByteArray())!));
    }

    [Fact]
    public void Attach_NeverReplacesTheFilesOfACommit()
    {
        var rival = Create(1) with { ManifestHash = Hash256.Compute("other"u8), AddedMs = 9, Aliases = OnMain(9) };

        var kept = Assert.Single(_entry.Attach([Create(1), rival]).Attachments);

        Assert.Equal((Create(1).ManifestHash, 1L), (kept.ManifestHash, kept.Aliases.Refs[0].SeenMs));
    }

    [Fact]
    public void Name_FindsOneModel_AndAnInfoHashOnlyItsTorrent()
    {
        var entry = _entry.Attach([Create(1), Create(2)]);
        string Resolve(string text) =>
            Assert.Single(ModelReferenceResolver.Resolve(text, new([.. entry.ListCommits()])).Matches).Revision;

        Assert.Same(entry, Assert.Single(ModelReferenceResolver.Find("org/m", [entry])));
        Assert.Equal(Commit(2), Resolve("org/m@main"));
        Assert.Equal(Commit(0), Resolve($"{entry.ModelId}"));
        Assert.Equal(Commit(1), Resolve($"{entry.ModelId}@{Commit(1)}"));
    }

    [Fact]
    public void Fallbacks_SkipOtherBranches_AndEndWithTheTorrent()
    {
        var branch = Create(2) with { Aliases = ModelAliases.None.WithoutMain() };
        var newest = _entry.Attach([Create(1), branch, Create(3)]).GetLatestCommit();

        Assert.Equal([Commit(3), Commit(1), Commit(0)], MainHistory.ListFallbacks(newest).Select(one => one.Revision));
    }

    [Fact]
    public void LatestCommit_IsNotThatOfAnotherRepositoryWithTheSameWeights() => Assert.Equal(
        Commit(1), _entry.Attach([Create(1), Create(2) with { Model = "other/copy" }]).GetLatestCommit().Revision);

    [Fact]
    public void Suggestion_NamesAnAvailableEntryOfTheSameCommit()
    {
        var part = NamedEntry.Create("org/m", $"{Commit(0)}+0a0b0c0d", 2);

        Assert.EndsWith($"{part.ModelId}"[..12], Suggest(isAvailable: true), StringComparison.Ordinal);
        Assert.Empty(Suggest(isAvailable: false));

        string Suggest(bool isAvailable) =>
            MainHistory.SuggestEarlier(_entry.FirstCommit, [_entry, part], _ => isAvailable);
    }

    [Fact]
    public void CuratorsAttachments_CountOnlyInItsScope_EvenForTheFoundersModel()
    {
        var (founder, curator) = (new NodeId(Hash256.Compute("founder"u8)), new Curator([1], 0, "org/", 0));
        var charter = new Charter("test", [curator], ReplicationPolicy.Default);
        var claimed = _entry.Attach([Create(1), Create(2) with { Model = "other/m" }]);
        AuthoredCatalogueEntry[] entries = [new(founder, _entry, default), new(curator.Key, claimed, default)];

        var effective = EffectiveCatalogueEntry.Select(
            entries, founder, CuratorStorageBudgetChecker.Compute(charter, entries), charter);

        Assert.Equal(Commit(1), Assert.Single(effective!.Entry.Attachments).Revision);
    }

    [Fact]
    public void AcceptedProposal_KeepsItsCommitsInOrder_WithoutDatesInTheFuture()
    {
        var proposal = new CatalogueProposal(default, _entry.Attach([Create(4), Create(5)]), "", 0, null);

        var accepted = proposal.ToAcceptedEntry(nowMs: 3);

        Assert.Equal(Commit(5), accepted.GetLatestCommit().Revision);
        Assert.Equal([0, 2, 3], accepted.ListCommits().Select(one => one.Aliases.Refs[0].SeenMs).Order());
    }

    [Fact]
    public void ProposalOfACataloguedModel_BringsOnlyNewCommits()
    {
        var claimed = _entry.Attach([Create(1), Create(2) with { Round = 8 }, Create(3)]) with { Copies = 1 };
        var proposal = new CatalogueProposal(default, claimed, "", 0, null);
        var catalogued = _entry.Attach([Create(1), Create(2).Withdraw()]);

        var rest = proposal.Except(catalogued)!;

        Assert.Equal((Commit(3), catalogued.Copies), (Assert.Single(rest.Commits).Revision, rest.Entry.Copies));
        Assert.Null(proposal.Except(catalogued.Attach([Create(3)])));
    }

    [Fact]
    public void Label_BelongsToItsCommit_AndOnlyThatOfMainDeclinesTheModel()
    {
        var rules = new ModelDeclineRuleSet([new() { Hazard = ModelSafetyLabels.ContainsPickle }]);
        var clean = _entry with { WeightMetadata = new() { Hazards = [ModelSafetyLabels.SafeFormatsOnly] } };
        var withPickle = clean.Attach([Create(1) with { Hazards = [ModelSafetyLabels.ContainsPickle] }]);
        var afterDeletion = withPickle.Attach([Create(2)]);

        Assert.NotNull(rules.FindMatchingRule(withPickle));
        Assert.Null(rules.FindMatchingRule(afterDeletion));
        Assert.Equal(
            [ModelSafetyLabels.SafeFormatsOnly, ModelSafetyLabels.ContainsPickle, ModelSafetyLabels.SafeFormatsOnly],
            afterDeletion.ListCommits().Select(commit => Assert.Single(commit.Hazards)));
        Assert.Equal([false, true, false], afterDeletion.ListCommits().Select(rules.DeclinesOnlyCommit));
    }

    private static string Commit(int number) => new((char)('a' + number), 40);

    private static ModelAliases OnMain(long seenMs) => ModelAliases.Create([new(GitRef.Main, false, seenMs)], []);

    private static CommitAttachment Create(byte number) =>
        new("org/m", Commit(number), Hash256.Compute([number]), 1, 1, number) { Aliases = OnMain(number) };
}
