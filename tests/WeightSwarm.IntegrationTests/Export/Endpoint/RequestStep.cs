using System.Net;
using System.Text;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>One client request and its expected response.</summary>
/// <param name="Request">METHOD TARGET, followed by one header per line.</param>
/// <param name="Status">The expected status.</param>
/// <param name="Expected">Required headers ("Name: value") and body fragments.</param>
internal sealed record RequestStep(string Request, HttpStatusCode Status, params string[] Expected)
{
    // Any of these headers would redirect a client or make it fail.
    private static readonly string[] _forbiddenHeaders =
        ["Location", "Link", "X-Xet-Hash", "X-Xet-Refresh-Route", "Transfer-Encoding", "Content-Encoding"];

    /// <summary>The request body; empty for none.</summary>
    public string Body { get; init; } = "";

    /// <summary>Sends the request and checks the response. The callback substitutes the {placeholders}.</summary>
    public async Task<byte[]> RunAsync(HttpClient client, Func<string, string> fill)
    {
        var lines = fill(Request).Split('\n');
        var first = lines[0].Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(first[0]), first[1]);
        if (Body.Length > 0)
            request.Content = new StringContent(
                fill(Body), Encoding.UTF8,
                Body[0] == '{' ? "application/json" : "application/x-www-form-urlencoded");
        foreach (var line in lines.Skip(1))
            Assert.True(request.Headers.TryAddWithoutValidation(line.Split(": ")[0], line.Split(": ", 2)[1]), line);
        using var response = await client.SendAsync(request);
        var body = await response.Content.ReadAsByteArrayAsync();
        var headers = response.Headers.Concat(response.Content.Headers)
            .ToDictionary(h => h.Key, h => string.Join(',', h.Value), StringComparer.OrdinalIgnoreCase);
        var text = Encoding.Latin1.GetString(body.AsSpan(0, Math.Min(body.Length, 20_000)));
        var transcript = $"{fill(Request)}\n{(int)response.StatusCode}\n{string.Join('\n', headers)}\n\n{text}";
        Assert.True(Status == response.StatusCode, transcript);
        foreach (var need in Expected.Select(fill))
        {
            var (name, isHeader) = (need.Split(": ")[0], need.Contains(": ", StringComparison.Ordinal));
            Assert.True(
                (isHeader && headers.GetValueOrDefault(name) == need[(name.Length + 2)..])
                || text.Contains(need, StringComparison.Ordinal), $"'{need}' is missing: {transcript}");
        }
        Assert.True(!headers.Keys.Any(_forbiddenHeaders.Contains)
            && !text.Contains("xetHash", StringComparison.Ordinal), transcript);
        return body;
    }
}
