using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Recognises the commit IDs that an endpoint invents, for a combined main or for a folder.</summary>
public static class SubstituteRevisions
{
    /// <summary>Whether a revision is an invented ID of this commit, or a selection of that ID's files.</summary>
    public static bool IsServedAs(this ModelCommit commit, string revision) =>
        revision.Split('+')[0] is var id && ModelName.IsCommit(id)
        && (SubstituteCommitId.StandsFor(id, commit.Id) || $"{commit.ModelId}"[..id.Length] == id);

    /// <summary>Whether a revision is invented, according to its checksum or the catalogue.</summary>
    public static async Task<bool> IsSubstituteAsync(
        this SwarmHandle swarm, string revision, CancellationToken cancellation) =>
        SubstituteCommitId.HasChecksum(revision.Split('+')[0])
        || (await swarm.ListEntriesAsync(cancellation)).Concat(await swarm.ListWithdrawnAsync(cancellation))
            .ListCommits().Any(commit => commit.IsServedAs(revision));

    /// <exception cref="CommandException">The revision is invented.</exception>
    public static async Task CheckNotSubstituteAsync(
        this SwarmHandle swarm, string model, string revision, CancellationToken cancellation)
    {
        if (await swarm.IsSubstituteAsync(revision, cancellation))
            throw new CommandException(
                ErrorCode.Unsuitable,
                $"{model}@{revision} is a WeightSwarm node's substitute ID, not a commit: add a real commit, or " +
                "download the files and add their folder");
    }
}
