namespace WeightSwarm.Core.Content.Formats;

/// <summary>What is structurally wrong with a weight file.</summary>
/// <param name="File">Relative path.</param>
/// <param name="Offset">
/// Bytes from the start of the file (of the archive's member, for what lies in one); -1 for a fault of the whole file.
/// </param>
/// <param name="What">In words.</param>
public sealed record Fault(string File, long Offset, string What)
{
    /// <summary>Something that is wrong with a file as a whole.</summary>
    public static Fault OfFile(string file, string what) => new(file, -1, what);

    /// <inheritdoc/>
    public override string ToString() => Offset < 0 ? $"'{File}': {What}" : $"'{File}', offset {Offset}: {What}";
}
