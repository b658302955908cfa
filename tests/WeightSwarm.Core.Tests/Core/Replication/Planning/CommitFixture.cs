using System.Collections.Immutable;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Adds attached commits, and the nodes' reports on them, to a <see cref="SwarmFixture"/> view.</summary>
internal static class CommitFixture
{
    public const long HourMs = 3_600_000;

    /// <summary>Creates a commit. Of several, the one with the highest number is main.</summary>
    public static CommitAttachment Commit(int number, long addedMs) =>
        new("org/model-0", $"{number:x12}".PadRight(40, 'a'), Hash(number), 1, 1, addedMs)
        {
            Aliases = ModelAliases.Create([new GitRef(GitRef.Main, false, number + 1)], [], false),
        };

    public static Hash256 Hash(int number) => Hash256.Compute(BitConverter.GetBytes(number));

    /// <summary>
    /// Attaches commits 1 and 2 to the only model. <paramref name="reports"/> has a word for each node from 1: the
    /// commits that it has, "-" for none, or "?" for no report.
    /// </summary>
    public static SwarmView WithCommits(this SwarmView view, string reports, long ageMs = 100 * HourMs)
    {
        var addedMs = SwarmFixture.Now.UnixMs - ageMs;
        var entry = view.Models[0].Entry with { Attachments = [Commit(1, addedMs - 1), Commit(2, addedMs)] };
        var words = reports.Split(' ').Index().ToDictionary(word => SwarmFixture.Id(word.Index + 1), word => word.Item);
        var holdings = new CommitHoldings(entry, words.ToImmutableSortedDictionary(w => w.Key, w => Encode(w.Value)));
        return view with { Models = [view.Models[0] with { Entry = entry, Commits = holdings }] };

        ByteString Encode(string word) => word == "?" ? ByteString.Empty
            : HeldCommitsCodec.Write(entry, word.Select(digit => Hash(digit - '0')).ToHashSet());
    }
}
