using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Import.Follow;

/// <summary>Decides how long a repository's head must stay unchanged before it becomes another revision.</summary>
internal static class QuietTime
{
    /// <summary>The longest wait. After such a pause, a repository's earlier revisions no longer lengthen it.</summary>
    public const long MaxMs = 14 * 86_400_000L;

    // Fifty minutes, so that a head that lasts an hour is taken although checks are five minutes apart.
    private const int MinChecks = 10;

    // The publication itself and one correction do not lengthen the wait.
    private const int FreeRevisions = 2;

    // Small commits are cheap, but a program that edits the card every day must not fill the entry's record.
    private const int FreeCommits = 48;

    /// <summary>The usual wait in milliseconds.</summary>
    public static long GetMinMs(FollowContext context) => MinChecks * context.CheckMs;

    /// <summary>
    /// Returns the wait in milliseconds. It quadruples with each further revision, so that a training run leaves only a
    /// few checkpoints and its last, however often it commits.
    /// </summary>
    public static long GetMs(FollowedRepository repository, FollowContext context)
    {
        var sinceMs = repository.BusySinceMs > 0 ? repository.BusySinceMs : repository.SeenMs;
        var revisions = context.GetRevisions(repository);
        bool IsRecent(CommitAttachment commit) => !commit.IsHistory && commit.AddedMs >= sinceMs;
        var excess = repository.Head is { IsSmall: true }
            ? revisions.Max(model => (int?)model.Entry.Attachments.Count(IsRecent)) - FreeCommits
            : revisions.Count(model => model.AddedMs >= sinceMs) - FreeRevisions;
        return Backoff.Compute(GetMinMs(context), 2 * excess ?? 0, MaxMs);
    }
}
