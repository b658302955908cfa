using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// Decides which files may be handed out. A file that contradicts its commit's proof is refused, unless it is requested
/// by the model's ID. A Git LFS pointer, and a proof that is unavailable or proves nothing, cause only a warning.
/// </summary>
/// <param name="Reference">The model as the user named it; empty if the files are wanted as the commit's.</param>
public sealed record CommitProofPolicy(string Reference = "")
{
    /// <summary>Whether the source is a site, which is forged if it has an invalid proof: none is published.</summary>
    public bool IsFromSite { get; init; }

    /// <summary>The values of <c>--from</c>, which a suggested command must repeat.</summary>
    public IReadOnlyList<string> Sources { get; init; } = [];

    /// <exception cref="CommandException">The files that were checked must not be handed out.</exception>
    public void Enforce(ModelCommit commit, CommitProofResult result)
    {
        var isInvalid = result is { IsRejected: true, Proof: null };
        if (IsFromSite && isInvalid)
            throw CreateError($"{commit.Model}: {result.Problem}; no file was restored");
        if (!result.Compared.Mismatches.IsEmpty && !IsId(commit))
            throw CreateError(DescribeRefusal(commit, result.Problem));
    }

    /// <summary>Explains that a file is refused because of a problem, and how to get it anyway.</summary>
    public string DescribeRefusal(ModelCommit commit, string problem)
    {
        var id = ShellQuoting.Quote(commit.ExactName);
        var from = Sources.Count == 0 ? "" : $" --from {string.Join(' ', Sources.Select(ShellQuoting.Quote))}";
        return $"{commit.ShortName} contradicts its commit proof: {PlainText.Sanitise(problem)}; to get the " +
            $"preserved files anyway, run `weightswarm restore {id} DIR{from}`";
    }

    private bool IsId(ModelCommit commit)
    {
        var isPrefix = Reference.Length >= ModelReferenceResolver.MinPrefixLength
            && $"{commit.ModelId}".StartsWith(Reference, StringComparison.OrdinalIgnoreCase);
        return isPrefix || Reference.StartsWith($"{commit.ModelId}@", StringComparison.Ordinal)
            || MagnetLink.IsMagnetLink(Reference);
    }

    private static CommandException CreateError(string message) =>
        new(ErrorCode.VerificationFailed, message);
}
