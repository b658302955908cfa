using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Export.Restore;

/// <summary>Tests which commit supplies the requested files when selections of several are catalogued.</summary>
public sealed class RequestedFilesTests
{
    // The first is the current main.
    private static readonly (CatalogueEntry Entry, string Files)[] _catalogue =
    [
        (Create(1, "main", 40), "README.md m-Q4_0.gguf"),
        (Create(2, "main", 10), "README.md m-Q8_0.gguf m-Q5_0.gguf"),
        (Create(3, "main", 20), "README.md m-Q8_0.gguf"),
        (Create(4, "refs/pr/4", 30), "README.md m-Q2_K.gguf"),
        (Create(5, "", 0), "m-Q6_K.gguf"),
    ];

    [Theory]
    [InlineData("", "README.md", 1)]
    [InlineData("", "README.md *Q8_0*", 3)]
    [InlineData("", "README.md *.bin", 1)]
    [InlineData("", "README.md *Q5_0* *.bin", 2)]
    [InlineData("Q8_0", "", 3)]
    [InlineData("Q6_K", "", 5)]
    public async Task LatestMainCommit_WithAllRequestedFiles_IsChosen(string tag, string patterns, int expected) =>
        Assert.Same(_catalogue[expected - 1].Entry, await FindAsync(tag, patterns));

    [Theory]
    [InlineData("Q2_K", "", "no-such-file")]
    [InlineData("", "*Q2_K*", "no-such-file")]
    [InlineData("", "*Q4_0* *Q8_0*", "ambiguous")]
    public async Task FilesOfAPullRequestOrOfTwoCommits_AreNotChosen(string tag, string patterns, string code) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<CommandException>(() => FindAsync(tag, patterns))).Code.ToName());

    private static async Task<CatalogueEntry> FindAsync(string tag, string patterns)
    {
        var globs = patterns.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pattern => new FileGlob(pattern));
        var found = await NameLookup.ResolveAsync(
            tag.Length > 0 ? $"org/m:{tag}" : "org/m", new(_catalogue.Select(one => one.Entry).ListCommits()),
            [.. globs], commit => Task.FromResult<(Manifest?, string)>((ListFiles(commit), "")));
        return found.RequireCommit().Entry;
    }

    private static CatalogueEntry Create(byte number, string branch, long seenMs) =>
        NamedEntry.Create("org/m", $"{new string((char)('0' + number), 40)}+a", number) with
        {
            Aliases = branch.Length == 0 ? ModelAliases.None : ModelAliases.Create([new(branch, false, seenMs)], []),
        };

    private static Manifest ListFiles(ModelCommit commit) => Manifest.FromFiles(
        _catalogue.Single(one => one.Entry == commit.Entry).Files.Split(' ')
            .Select(path => new ManifestFile(path, 1, default, default)));
}
