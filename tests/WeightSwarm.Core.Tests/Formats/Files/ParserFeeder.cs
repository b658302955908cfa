using WeightSwarm.Formats.Files;

namespace WeightSwarm.Tests.Formats.Files;

/// <summary>Feeds parsers from memory.</summary>
internal static class ParserFeeder
{
    /// <summary>Feeds the parser everything it asks for, in chunks of at most <paramref name="chunk"/> bytes.</summary>
    public static T Run<T>(T parser, ReadOnlySpan<byte> file, int chunk = int.MaxValue) where T : StreamingFileParser
    {
        while (!parser.IsDone)
        {
            if (parser.Offset >= file.Length)
            {
                parser.End();
                break;
            }
            var rest = file[(int)parser.Offset..];
            parser.Feed(rest[..Math.Min(chunk, rest.Length)]);
        }
        return parser;
    }

    /// <summary>Returns the parse error, and asserts that it does not depend on the chunk size.</summary>
    public static FormatError? GetError(Func<StreamingFileParser> create, byte[] file)
    {
        var expected = Run(create(), file).Error;
        foreach (var chunk in (int[])[1, 3, 7, 64])
        {
            var chunked = Run(create(), file, chunk).Error;
            Assert.Equal((expected is null, expected?.Message), (chunked is null, chunked?.Message));
        }
        return expected;
    }
}
