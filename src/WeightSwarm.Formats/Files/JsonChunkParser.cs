using System.Text.Json;

namespace WeightSwarm.Formats.Files;

/// <summary>A streaming JSON parser. Only the longest token has to fit in memory.</summary>
public abstract class JsonChunkParser(string file) : StreamingFileParser(file, MaxTokenBytes)
{
    /// <summary>Maximum length of a string or number, in bytes.</summary>
    public const int MaxTokenBytes = 16 << 20;
    /// <summary>Maximum nesting depth.</summary>
    public const int MaxJsonDepth = 64;

    private JsonReaderState _state = new(new JsonReaderOptions { MaxDepth = MaxJsonDepth });
    private byte[] _unescaped = [];

    /// <summary>Handles one token that starts at the given file offset.</summary>
    private protected abstract void OnToken(ref Utf8JsonReader reader, long at);

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast) => ConsumeJson(window, isLast);

    /// <summary>
    /// Parses the next chunk of JSON and returns the number of bytes consumed. If only one section of a file is JSON,
    /// override <see cref="Consume"/> and call this for that section.
    /// </summary>
    private protected int ConsumeJson(ReadOnlySpan<byte> window, bool isLast)
    {
        var reader = new Utf8JsonReader(window, isLast, _state);
        try
        {
            while (!IsDone && reader.Read()) OnToken(ref reader, Position + reader.TokenStartIndex);
        }
        catch (JsonException e)
        {
            Fail(Position + reader.BytesConsumed, $"it is not valid JSON: {StripPosition(e)}");
        }
        _state = reader.CurrentState;
        return (int)reader.BytesConsumed;
    }

    /// <summary>Returns the unescaped bytes of a name or string. Fails and returns empty if they are invalid.</summary>
    private protected ReadOnlySpan<byte> ReadText(ref Utf8JsonReader reader, long at)
    {
        if (!reader.ValueIsEscaped) return reader.ValueSpan;
        if (_unescaped.Length < reader.ValueSpan.Length) _unescaped = new byte[reader.ValueSpan.Length];
        try
        {
            return _unescaped.AsSpan(0, reader.CopyString(_unescaped));
        }
        catch (InvalidOperationException)
        {
            Fail(at, "a string contains an unpaired surrogate escape");
            return [];
        }
    }

    /// <summary>Truncates and sanitises text for use in a message.</summary>
    internal static string Abbreviate(ReadOnlySpan<byte> text)
    {
        const int maxLength = 100;
        var brief = Encoding.UTF8.GetString(text.Length <= maxLength ? text : text[..maxLength]);
        brief = string.Concat(brief.Select(c => char.IsControl(c) ? '?' : c));
        return text.Length <= maxLength ? brief : brief + "…";
    }

    // The exception's line number is relative to the chunk, so it would be misleading.
    private static string StripPosition(JsonException e)
    {
        var end = e.Message.IndexOf(" LineNumber:", StringComparison.Ordinal);
        return end < 0 ? e.Message : e.Message[..end];
    }
}
