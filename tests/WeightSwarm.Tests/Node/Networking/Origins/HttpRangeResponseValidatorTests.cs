using System.Net;
using System.Net.Http.Headers;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Tests.Node.Networking.Origins;

public sealed class HttpRangeResponseValidatorTests
{
    private const long FileBytes = 1000;
    private static readonly ByteRange _range = new(100, 199);

    [Fact]
    public void RequestedRange_IsAccepted()
    {
        using var part = CreatePartialResponse(100, 199);
        Assert.Null(Validate(part));
        Assert.Equal(0, HttpRangeResponseValidator.GetBytesToSkip(part, _range));
        using var unknownLength = CreatePartialResponse(100, 199, total: null);
        Assert.Null(Validate(unknownLength));
    }

    [Fact]
    public void FullFile_IsTrimmedToRange()
    {
        using var full = CreateFullResponse(FileBytes);
        Assert.Null(Validate(full));
        Assert.Equal(100, HttpRangeResponseValidator.GetBytesToSkip(full, _range));
    }

    [Fact]
    public void PrefixOfRange_IsAccepted()
    {
        using var part = CreatePartialResponse(100, 150);
        Assert.Null(Validate(part));
        Assert.Equal(150, HttpRangeResponseValidator.GetLastOffset(part, _range));
        using var full = CreateFullResponse(FileBytes);
        Assert.Equal(_range.Last, HttpRangeResponseValidator.GetLastOffset(full, _range));
    }

    [Theory]
    [InlineData(99, 198, 1000L)]
    [InlineData(100, 200, 1000L)]
    [InlineData(101, 199, 1000L)]
    [InlineData(100, 199, 1001L)]
    public void DifferentRange_IsWrongContent(long from, long to, long total)
    {
        using var part = CreatePartialResponse(from, to, total);
        Assert.Equal(OriginErrorKind.WrongContent, Validate(part)!.Kind);
    }

    [Fact]
    public void MissingContentRange_IsWrongContent()
    {
        using var part = CreateResponse(HttpStatusCode.PartialContent, 100);
        Assert.Equal(OriginErrorKind.WrongContent, Validate(part)!.Kind);
    }

    [Fact]
    public void WrongContentLength_IsWrongContent()
    {
        using var part = CreatePartialResponse(100, 199);
        part.Content.Headers.ContentLength = 99;
        using var full = CreateFullResponse(FileBytes - 1);
        Assert.Equal(OriginErrorKind.WrongContent, Validate(part)!.Kind);
        Assert.Equal(OriginErrorKind.WrongContent, Validate(full)!.Kind);
    }

    [Fact]
    public void EncodedBody_IsWrongContent()
    {
        using var part = CreatePartialResponse(100, 199);
        part.Content.Headers.ContentEncoding.Add("gzip");
        Assert.Equal(OriginErrorKind.WrongContent, Validate(part)!.Kind);
        part.Content.Headers.ContentEncoding.Clear();
        part.Content.Headers.ContentEncoding.Add("identity");
        Assert.Null(Validate(part));
    }

    [Fact]
    public void HtmlResponse_IsAcceptedOnlyForHtmlFile()
    {
        using var part = CreatePartialResponse(100, 199);
        part.Content.Headers.ContentType = MediaTypeHeaderValue.Parse("text/html; charset=utf-8");
        Assert.Equal(OriginErrorKind.WrongContent, Validate(part)!.Kind);
        Assert.Null(HttpRangeResponseValidator.Validate(part, _range, "docs/index.HTML", FileBytes, default));
    }

    [Theory]
    [InlineData(401, OriginErrorKind.Refused)]
    [InlineData(403, OriginErrorKind.Refused)]
    [InlineData(404, OriginErrorKind.Gone)]
    [InlineData(410, OriginErrorKind.Gone)]
    [InlineData(408, OriginErrorKind.Failing)]
    [InlineData(416, OriginErrorKind.WrongContent)]
    [InlineData(429, OriginErrorKind.Busy)]
    [InlineData(500, OriginErrorKind.Failing)]
    [InlineData(503, OriginErrorKind.Failing)]
    [InlineData(599, OriginErrorKind.Failing)]
    [InlineData(204, OriginErrorKind.WrongContent)]
    [InlineData(418, OriginErrorKind.WrongContent)]
    public void StatusCode_MapsToFault(int status, object fault)
    {
        using var response = CreateResponse((HttpStatusCode)status, 0);
        Assert.Equal((OriginErrorKind)fault, Validate(response)!.Kind);
    }

    private static OriginError? Validate(HttpResponseMessage response) =>
        HttpRangeResponseValidator.Validate(response, _range, "w.bin", FileBytes, default);

    private static HttpResponseMessage CreatePartialResponse(long from, long to, long? total = FileBytes)
    {
        var part = CreateResponse(HttpStatusCode.PartialContent, to - from + 1);
        part.Content.Headers.ContentRange = total is { } length
            ? new ContentRangeHeaderValue(from, to, length)
            : new ContentRangeHeaderValue(from, to);
        return part;
    }

    private static HttpResponseMessage CreateFullResponse(long bytes) => CreateResponse(HttpStatusCode.OK, bytes);

    private static HttpResponseMessage CreateResponse(HttpStatusCode status, long bytes)
    {
        var response = new HttpResponseMessage(status) { Content = new ByteArrayContent([]) };
        response.Content.Headers.ContentLength = bytes;
        return response;
    }
}
