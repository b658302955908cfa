using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Lookup;

/// <summary>
/// What a name means to a command that deletes or withdraws a model. Every such command gets its model from here,
/// so that a reference to one commit never acts on the others.
/// </summary>
internal sealed class DeletionTarget
{
    private readonly ResolvedName _name;
    private readonly CatalogueEntry _model;
    private readonly bool _othersAreHistory;

    /// <exception cref="CommandException">The name does not mean exactly one entry.</exception>
    public DeletionTarget(ResolvedName name, Func<Hash256, CatalogueEntry?> findLocal, ModelLabels? labels = null)
    {
        (_name, _model) = (name, name.RequireOnlyEntry());
        Selection = labels?.GetSelection(_model) ?? "";
        // The local entry may have further commits.
        var local = findLocal(_model.ModelId);
        CatalogueEntry[] versions = local is null ? [_model] : [_model, local];
        Commits = RiskyRemedy.ListCommits(versions);
        var withoutHistory = versions.Select(
            entry => entry with { Attachments = entry.Attachments.RemoveAll(one => one.IsHistory) });
        _othersAreHistory = !name.Matches.Any(commit => commit.IsHistory)
            && RiskyRemedy.ListCommits([.. withoutHistory]).Count == 0;
    }

    /// <summary>Every commit of the model as NAME@REVISION; empty if it has only one.</summary>
    public IReadOnlyList<string> Commits { get; }

    /// <inheritdoc cref="ModelLabels.GetSelection"/>
    public string Selection { get; }

    /// <summary>The attached commit that the name singles out; null if it means the first commit, or all.</summary>
    public ModelCommit? AttachedCommit => HasRevision && _name.Matches is [{ IsAttached: true } only] ? only : null;

    private bool HasRevision =>
        !MagnetLink.IsMagnetLink(_name.Text) && ModelReference.Parse(_name.Text).Revision.Length > 0;

    /// <summary>Returns the model, for a command that acts on all of its commits.</summary>
    /// <param name="command">The command's words before the model, such as <c>unshare</c>.</param>
    /// <exception cref="CommandException">The name means one commit, and the model has others.</exception>
    public CatalogueEntry RequireWholeModel(string command)
    {
        // History came with its head unasked, and so goes with it.
        if (!HasRevision || _othersAreHistory) return _model;
        throw new CommandException(
            ErrorCode.Ambiguous,
            $"nothing was changed: '{_name.Text}' is only one commit of a model, and this would act on " +
            $"{RiskyRemedy.FormatCommits(Commits)}. {RiskyRemedy.ActOnAllCommits(command, $"{_model.ModelId}")}");
    }
}
