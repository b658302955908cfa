using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>Keeps the first bytes of what it is fed: enough to say what it is.</summary>
internal sealed class HeadParser(string file) : ChunkParser(file, FileSignature.HeadBytes)
{
    /// <summary>The first <see cref="FileSignature.HeadBytes"/>, or all.</summary>
    public byte[] Bytes { get; private set; } = [];

    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        var taken = Math.Min(window.Length, FileSignature.HeadBytes - Bytes.Length);
        Bytes = [.. Bytes, .. window[..taken]];
        if (Bytes.Length == FileSignature.HeadBytes) Done();
        return taken;
    }

    protected override void Ended() => Done();
}
