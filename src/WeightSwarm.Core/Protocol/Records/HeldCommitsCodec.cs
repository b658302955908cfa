using System.Buffers.Binary;
using Google.Protobuf;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>The state of one attached commit, according to a holding.</summary>
internal enum CommitPresence { Unknown, Absent, Complete }

/// <summary>
/// Encodes which attached commits a node has. The newest are named, and the others are hashed in runs. A reader whose
/// list of commits differs within a run learns nothing from that run.
/// </summary>
public static class HeldCommitsCodec
{
    private const int IdBytes = 16, NewestIds = 16, MaxIds = 256, MinRunLength = 64, MaxRuns = 128;

    /// <summary>Encodes the commits with these manifest hashes, in less than 10 KiB.</summary>
    public static ByteString Write(CatalogueEntry entry, IReadOnlySet<Hash256> complete)
    {
        if (entry.Attachments.IsEmpty) return ByteString.Empty;
        var named = entry.ListAttachmentsByPriority().Take(NewestIds).Select(commit => commit.ManifestHash)
            .Where(complete.Contains).ToList();
        var runs = SplitIntoRuns(entry, complete)
            .Where(run => !run.TrueForAll(commit => named.Contains(commit.ManifestHash)))
            .OrderByDescending(run => run.Count).Take(MaxRuns).ToList();
        var others = entry.Attachments.Reverse().Select(commit => commit.ManifestHash).Where(complete.Contains)
            .Except(runs.SelectMany(run => run).Select(commit => commit.ManifestHash));
        var ids = named.Union(others).ToList();
        return new V1.HeldCommits
        {
            Ids = ByteString.CopyFrom([.. ids.Take(MaxIds).SelectMany(hash => hash.ToArray().Take(IdBytes))]),
            Runs =
            {
                runs.Select(run => new V1.CommitRun
                {
                    FirstMs = GetTime(run[0]),
                    LastMs = GetTime(run[^1]),
                    Digest = ComputeDigest(run),
                }),
            },
            // A commit that did not fit must not be taken for absent.
            BeforeMs = ids.Count > MaxIds ? 0 : entry.Attachments.Max(GetTime) + 1,
        }.ToByteString();
    }

    /// <summary>Returns what a report says about each attachment, in order. A malformed one says nothing.</summary>
    internal static CommitPresence[] Read(CatalogueEntry entry, ByteString report)
    {
        var body = Parse(report);
        SortedSet<UInt128> complete = [];
        for (var at = 0; at + IdBytes <= body.Ids.Length; at += IdBytes)
            complete.Add(BinaryPrimitives.ReadUInt128BigEndian(body.Ids.Span[at..]));

        var (byTime, beforeMs) = (entry.Attachments.OrderBy(GetTime).ToImmutableArray(), body.BeforeMs);
        var end = 0;
        foreach (var run in body.Runs.OrderBy(run => run.FirstMs))
        {
            // No commit is hashed twice, so overlapping runs cannot multiply the work.
            var start = end = Math.Max(end, byTime.LowerBound(run.FirstMs, GetTime));
            while (end < byTime.Length && GetTime(byTime[end]) <= run.LastMs) end++;
            var commits = byTime[start..end];
            if (ComputeDigest(commits) == run.Digest) complete.UnionWith(commits.Select(one => one.ManifestHash.High));
            else beforeMs = 0;
        }
        return [.. entry.Attachments.Select(GetPresence)];

        CommitPresence GetPresence(CommitAttachment commit)
        {
            if (complete.Contains(commit.ManifestHash.High)) return CommitPresence.Complete;
            return GetTime(commit) < beforeMs ? CommitPresence.Absent : CommitPresence.Unknown;
        }
    }

    /// <summary>Groups consecutive complete commits. Those added in the same millisecond cannot be separated.</summary>
    private static List<List<CommitAttachment>> SplitIntoRuns(CatalogueEntry entry, IReadOnlySet<Hash256> complete)
    {
        var length = Math.Max(MinRunLength, 2 * entry.Attachments.Length / MaxRuns);
        List<List<CommitAttachment>> runs = [[]];
        foreach (var moment in entry.Attachments.OrderBy(GetTime).GroupBy(GetTime))
        {
            var isComplete = moment.All(commit => complete.Contains(commit.ManifestHash));
            if (isComplete) runs[^1].AddRange(moment);
            if (!isComplete || runs[^1].Count >= length) runs.Add([]);
        }
        return runs.FindAll(run => run.Count > 0);
    }

    private static ByteString ComputeDigest(IEnumerable<CommitAttachment> commits)
    {
        var hashes = commits.Select(commit => commit.ManifestHash).Distinct().Order();
        var digest = Hash256.Compute([.. hashes.SelectMany(hash => hash.ToArray())]);
        return ByteString.CopyFrom(digest.ToArray(), 0, IdBytes);
    }

    private static ulong GetTime(CommitAttachment commit) => (ulong)commit.AddedMs;

    // Older daemons forward the field unread, so a malformed one must not invalidate its holding.
    private static V1.HeldCommits Parse(ByteString report)
    {
        try
        {
            return V1.HeldCommits.Parser.ParseFrom(report);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return new V1.HeldCommits();
        }
    }
}
