using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Export.Endpoint;

/// <summary>Tests how branches, tags and former names are stored, limited and resolved.</summary>
public sealed class ModelAliasesTests
{
    private static readonly CatalogueEntry _old = Create(
        "org/m", 1, [new("v1", true, 30), new("main", false, 10)], "was/m");
    private static readonly CatalogueEntry _new = Create("org/m", 2, [new("main", false, 20)]);
    private static readonly CatalogueEntry _pull = Create("org/m", 3, [new("refs/pr/4", false, 40)]);

    [Theory]
    [InlineData("org/m", "main", 2)]
    [InlineData("org/m", "refs/heads/main", 2)]
    [InlineData("org/m", "v1", 1)]
    [InlineData("org/m", "refs/tags/v1", 1)]
    [InlineData("WAS/m", "main", 2)]
    [InlineData("was/m", "refs/pr/4", 3)]
    public void CommandsAndEndpoint_FindTheSameRevision(string name, string revision, int expected)
    {
        CatalogueEntry[] entries = [_new, _old, _pull];

        var found = ModelReferenceResolver.Find($"{name}@{Uri.EscapeDataString(revision)}", entries);

        Assert.Equal(GetCommit(expected), Assert.Single(found).Revision);
        Assert.Equal(GetCommit(expected), Serve(name, revision, entries));
    }

    [Fact]
    public void WithoutRecordedMain_TheLastCataloguedRevisionIsServed() =>
        Assert.Equal(_pull.Revision, Serve("org/m", "main", Create("org/m", 2, []), _pull));

    [Fact]
    public void FormerName_NeverShadowsACataloguedName()
    {
        var current = Create("Was/M", 4, []);

        Assert.Equal(current.Revision, Serve("was/m", "main", _old, current));
        Assert.Same(current, Assert.Single(ModelReferenceResolver.Find("was/m", [_old, current])));
    }

    [Fact]
    public void LegacyName_IsNotServedByAModelThatClaimsIt() =>
        Assert.Null(Serve("gpt2", "main", Create("someone/gpt2", 4, [], "gpt2")));

    [Fact]
    public void Tag_BeatsARevisionInAnotherLetterCase() =>
        Assert.Equal(_old.Revision, Serve("org/m", "v1", _old, NamedEntry.Create("org/m", "V1", 4)));

    [Fact]
    public void FormerNameOfTwoModels_IsNotServed() =>
        Assert.Null(Serve("was/m", "main", _old, Create("org/other", 4, [], "was/m")));

    [Theory]
    [InlineData("ollama/qwen3:8b", 1)]
    [InlineData("qwen3:8B-fp16", 2)]
    public void OllamaTag_SelectsTheAdoptedModel(string name, int expected)
    {
        CatalogueEntry[] entries =
        [
            Create("ollama/qwen3", 1, []) with { Source = "registry.ollama.ai/library/qwen3:8b" },
            Create("ollama/qwen3", 2, []) with { Source = "registry.ollama.ai/library/qwen3:8b-fp16" },
        ];

        Assert.Equal(GetCommit(expected), Assert.Single(ModelReferenceResolver.Find(name, entries)).Revision);
        Assert.Empty(ModelReferenceResolver.Find("ollama/qwen3:4b", entries));
    }

    [Fact]
    public void FormerName_CountsOnlyWithinItsSignersScope()
    {
        var curator = new Curator([1, 2, 3], 0, "org/", 0);
        var charter = new Charter("x", [curator], ReplicationPolicy.Default);
        var founder = new NodeId(Hash256.Compute("founder"u8));
        var entry = Create("org/m", 1, [], "org/was", "other/famous");

        ImmutableArray<string> GetNames(NodeId author)
        {
            AuthoredCatalogueEntry[] signed = [new(author, entry, new CatalogueEntryDates(1, 1, 1))];
            var budgets = CuratorStorageBudgetChecker.Compute(charter, signed);
            return EffectiveCatalogueEntry.Select(signed, founder, budgets, charter)!.Entry.Aliases.Names;
        }

        Assert.Equal("org/was", Assert.Single(GetNames(curator.Key)));
        Assert.Equal(2, GetNames(founder).Length);
    }

    [Fact]
    public void Aliases_SignedWithAStolenKey_AreDroppedOnRevocation()
    {
        var signed = new AuthoredCatalogueEntry(default, _old, new CatalogueEntryDates(1, 1, ChangedMs: 200));

        Assert.Same(ModelAliases.None, CuratorRevocationPolicy.Decide(signed, true, sinceMs: 100)!.Aliases);
    }

    [Fact]
    public void TagAddedLater_DoesNotDisplaceTheFirstReference()
    {
        var aliases = _new.Aliases.Add(ModelAliases.Create([new("v2", true, 50), new("main", false, 50)], []));

        Assert.Equal([("main", 50L), ("v2", 50L)], aliases.Refs.Select(one => (one.Name, one.SeenMs)));
    }

    [Fact]
    public void CanStandIn_ForAnotherCommit_UnlessOtherFilesWouldBeServed()
    {
        var whole = _new with { Completeness = ModelFileSetCompleteness.Commit };
        var part =
            NamedEntry.Create(
                "org/m", $"{whole.Revision}+a", 7) with
            { Completeness = ModelFileSetCompleteness.Selection };

        Assert.True(ModelAliasRecorder.CanStandIn(part.FirstCommit, GetCommit(9), [part, _old]));
        Assert.True(ModelAliasRecorder.CanStandIn(whole.FirstCommit, GetCommit(9), [part, whole]));
        Assert.True(ModelAliasRecorder.CanStandIn(part.FirstCommit, whole.Revision, [part, whole]));
        Assert.False(ModelAliasRecorder.CanStandIn(part.FirstCommit, GetCommit(9), [part, whole]));
    }

    [Fact]
    public void InvalidOrExcessAliases_AreIgnored()
    {
        var body = RecordBodyCodec.MapEntry(_pull);
        body.Refs.AddRange(Enumerable.Range(0, 100).Select(n => $"b{n}").Prepend("a\nb").Prepend(GetCommit(9))
            .Append("main").Select(name => new V1.GitRef { Name = name, SeenMs = ulong.MaxValue }));
        body.OtherNames.AddRange(["../x", "a/b/c", "", "gpt2"]);

        var aliases = CatalogueEntryCodec.Map(body).Aliases;

        Assert.Equal(["refs/pr/4", "main", "b0"], aliases.Refs.Take(3).Select(one => one.Name));
        Assert.Equal((16, 1L << 62), (aliases.Refs.Length, aliases.Refs[1].SeenMs));
        Assert.Equal("gpt2", Assert.Single(aliases.Names));
    }

    [Fact]
    public void RevisionSeenOffMain_NeverAnswersForMain()
    {
        var (step, older) = (_pull with { Aliases = _pull.Aliases with { IsOffMain = true } }, Create("org/m", 2, []));
        var completed = step with { Revision = older.Revision, Aliases = ModelAliases.Create([], [], isOffMain: true) };

        Assert.Null(Serve("org/m", "main", step));
        Assert.Empty(ModelReferenceResolver.Find("org/m@main", [step]));
        Assert.Equal(older.Revision, Serve("org/m", "main", older, step));
        Assert.Same(older, Assert.Single(ModelReferenceResolver.Find("org/m@main", [older, step])));
        Assert.Equal(older.Revision, Serve("org/m", "main", older, completed));
    }

    [Fact]
    public void CommitAliases_AreBoundedAndScoped_AndNeverShadowAnEntry()
    {
        var body = RecordBodyCodec.MapEntry(_pull);
        body.OtherCommits.Add(new V1.CommitAlias { Model = "../m", Commit = _new.Revision });
        body.OtherCommits.AddRange(Enumerable.Range(0, 100).Select(n => $"{n:x40}").Prepend(_new.Revision)
            .Prepend("a\nb").Select(commit => new V1.CommitAlias { Model = "org/m", Commit = commit }));
        var entry = CatalogueEntryCodec.Map(body);

        Assert.Equal(32, entry.Aliases.Commits.Length);
        Assert.Equal(new CommitAlias("org/m", _new.Revision, false), entry.Aliases.Commits[0]);
        Assert.Empty(entry.Aliases.LimitToScope("other/").Commits);
        Assert.Same(_new, Assert.Single(ModelReferenceResolver.Find("org/m@2222222", [entry, _new])));
    }

    [Fact]
    public void SourceTorrent_IsFoundByABase32MagnetLink()
    {
        var entry = _new with { Aliases = ModelAliases.Create([], [], torrents: [new string('f', 40)]) };
        var link = $"magnet:?xt=urn:btih:{new string('7', 32)}&dn=x";

        Assert.Same(entry, Assert.Single(CatalogueFuzzySearch.Find(link, [_old, entry]).Best));
        Assert.Same(entry, Assert.Single(ModelReferenceResolver.Find(link, [_old, entry])));
    }

    /// <summary>Returns the commit that the endpoint serves if the entries were catalogued in this order.</summary>
    private static string? Serve(string name, string revision, params CatalogueEntry[] entries) =>
        ServedModelLibrary.Resolve(
            [.. entries.Select((entry, at) => new ModelView(entry, [], []) { AddedMs = at })], name, revision)
            is var found && found.Revisions.DistinctBy(one => one.Name).Count() == 1 ? found.Revision?.Commit : null;

    private static string GetCommit(int number) => new((char)('0' + number), 40);

    private static CatalogueEntry Create(string model, byte number, GitRef[] refs, params string[] names) =>
        NamedEntry.Create(model, GetCommit(number), number) with { Aliases = ModelAliases.Create(refs, names) };
}
