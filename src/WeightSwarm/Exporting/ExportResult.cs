namespace WeightSwarm.Cli.Exporting;

/// <summary>The outcome of exporting one model, with the numbers of files.</summary>
internal sealed record ExportResult(int Linked, int Copied, int Kept)
{
    /// <summary>Sentences about references and manifests that were replaced, or kept although they differ.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The revision that a program must ask for; empty if the name is enough.</summary>
    public string Revision { get; init; } = "";

    /// <inheritdoc cref="FileExporter.UserFilesCopied"/>
    public int UserFilesCopied { get; init; }
}
