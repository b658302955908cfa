using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Makes the proof that the files of a model are those of the commit that it is called by. A model is added without one
/// where it cannot be had.
/// </summary>
internal sealed class ProofMaker(ContentStore store, Clock clock)
{
    private readonly CommitSource _source = new(clock);

    /// <summary>Makes it, and keeps it.</summary>
    /// <param name="order">Says where the commit may be fetched.</param>
    /// <param name="root">The folder that the files were read from.</param>
    /// <param name="revision">The model's; without a commit there is nothing to prove, and nothing to say.</param>
    /// <param name="model">Its files as they were hashed.</param>
    /// <param name="cancellation">Ends the call.</param>
    public async Task<NewProof> MakeAsync(
        AddOrder order, string root, string revision, HashedModel model, CancellationToken cancellation)
    {
        if (CommitCheck.CommitOf(revision) is not { } commit) return new NewProof(null, "");
        try
        {
            var proof = await GatherAsync(order, root, commit, model, cancellation);
            if (proof is null)
                return NewProof.None("the folder is no git clone, and the commit itself is only there or on its hub");
            var paths = model.Files.ToDictionary(file => file.Path, file => file.FullPath, StringComparer.Ordinal);
            return await Task.Run(
                () => NewProof.Keep(
                    proof, revision, model.Manifest, file => paths[file.Path], isHashed: true, store, cancellation),
                cancellation);
        }
        catch (Exception e) when (e is GitException or IOException or UnauthorizedAccessException)
        {
            return NewProof.None(e.Message);
        }
    }

    private async Task<CommitProof?> GatherAsync(
        AddOrder order, string root, string commit, HashedModel model, CancellationToken cancellation)
    {
        string[] paths = [.. model.Files.Select(file => file.Path)];
        if (order.FetchProof is { } fetch) return await fetch(commit, paths, cancellation);
        return GitClone.Objects(root) is { } objects
            ? await _source.ReadAsync(objects, commit, paths, cancellation)
            : null;
    }
}
