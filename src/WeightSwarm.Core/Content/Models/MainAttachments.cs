namespace WeightSwarm.Core.Content.Models;

/// <summary>Finds the attached commits that a name alone leads to, among the commits of one entry.</summary>
public static class MainAttachments
{
    /// <summary>Lists all of an entry's attachments: those that a name leads to, and then the newest first.</summary>
    public static IEnumerable<CommitAttachment> ListAttachmentsByPriority(this CatalogueEntry entry) =>
        entry.ListMainAttachments().Reverse()
            .Union<CommitAttachment>(entry.Attachments.Reverse(), ReferenceEqualityComparer.Instance);

    /// <summary>Lists the attachments that a name leads to. A rename or a selection can make them several.</summary>
    internal static IEnumerable<CommitAttachment> ListMainAttachments(this CatalogueEntry entry) => entry.ListCommits()
        .GroupBy(commit => commit.Model).SelectMany(MainHistory.FindMain)
        .Select(commit => commit.Attachment).OfType<CommitAttachment>();
}
