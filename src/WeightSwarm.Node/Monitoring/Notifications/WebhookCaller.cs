using System.Net;
using System.Net.Http.Headers;
using System.Text;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Posts messages as JSON. No cookies, no proxy, and no redirects: a message goes where the owner has said,
/// and nowhere else.</summary>
internal sealed class WebhookCaller(DaemonOptions options) : IDisposable
{
    private const int MaxSaid = 200;

    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = null,
        ConnectTimeout = TimeSpan.FromSeconds(15),
        // It is called seldom: a connection that was kept is mostly a dead one.
        PooledConnectionLifetime = TimeSpan.Zero,
        MaxResponseHeadersLength = 32,
        MaxResponseDrainSize = 0,
    });

    /// <summary>Null for an address that this daemon may call; else why not.</summary>
    public string? Fault(string address) =>
        !options.StaysOnLoopback || new Uri(address).IsLoopback ? null
            : $"this daemon listens on {options.Listen} only, and calls no other machine";

    /// <summary>Posts it, and answers with what the other side says.</summary>
    public async Task<Delivery> CallAsync(string address, byte[] json, CancellationToken cancellation)
    {
        if (Fault(address) is { } fault) return new Delivery(false, fault);
        using var request = new HttpRequestMessage(HttpMethod.Post, address) { Content = new ByteArrayContent(json) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json", "utf-8");
        request.Headers.TryAddWithoutValidation("User-Agent", $"WeightSwarm/{DaemonVersion.Text}");
        try
        {
            using var response = await _http.SendAsync(request, cancellation);
            var said = $"answered {(int)response.StatusCode} {response.ReasonPhrase}".TrimEnd();
            if (response.StatusCode is >= HttpStatusCode.MultipleChoices and < HttpStatusCode.BadRequest)
                return new Delivery(
                    false, $"{said}: it leads to {response.Headers.Location}, and messages follow nowhere: add that " +
                    "address, if it is yours");
            return new Delivery(response.IsSuccessStatusCode, said + await BodyAsync(response, cancellation));
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            return new Delivery(false, $"there is no answer: {e.InnerException?.Message ?? e.Message}".TrimEnd('.'));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>The beginning of what it says: enough to see why it refuses.</summary>
    private static async Task<string> BodyAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        var bytes = new byte[MaxSaid];
        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        var read = await body.ReadAtLeastAsync(bytes, MaxSaid, throwOnEndOfStream: false, cancellation);
        var text = Encoding.UTF8.GetString(bytes, 0, read).Trim();
        return text.Length == 0 ? "" : $": {text.ReplaceLineEndings(" ")}";
    }
}
