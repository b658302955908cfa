using System.Net.Http.Headers;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>
/// Posts notifications as JSON. Uses no cookies, proxy or redirects, so a message goes only to the address that the
/// owner specified. A user and password in the address are sent as Basic authentication.
/// </summary>
internal sealed class WebhookCaller(DaemonOptions options) : IDisposable
{
    private const int MaxBodyBytes = 200;

    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = null,
        ConnectTimeout = TimeSpan.FromSeconds(15),
        // Calls are rare, so a pooled connection would usually be dead.
        PooledConnectionLifetime = TimeSpan.Zero,
        MaxResponseHeadersLength = 32,
        MaxResponseDrainSize = 0,
        ConnectCallback = new InterfaceBoundConnector(options).ConnectHttpAsync,
    });

    /// <summary>Returns null if this daemon may call the address; otherwise the reason.</summary>
    public string? GetFault(string address) =>
        !options.IsLoopbackOnly || new Uri(address).IsLoopback ? null
            : $"this daemon listens only on {options.Listen}, so it does not contact other machines";

    public async Task<NotificationDeliveryResult> CallAsync(string address, byte[] json, CancellationToken cancellation)
    {
        if (GetFault(address) is { } fault) return new NotificationDeliveryResult(false, fault);
        using var request = new HttpRequestMessage(HttpMethod.Post, address) { Content = new ByteArrayContent(json) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json", "utf-8");
        request.Headers.TryAddWithoutValidation("User-Agent", $"WeightSwarm/{DaemonVersion.Text}");
        if (request.RequestUri!.UserInfo is { Length: > 0 } user)
        {
            var credentials = Uri.UnescapeDataString(user.Contains(':', StringComparison.Ordinal) ? user : $"{user}:");
            request.Headers.Authorization =
                new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
        }
        try
        {
            using var response = await _http.SendAsync(request, cancellation);
            var status = $"returned {(int)response.StatusCode} {response.ReasonPhrase}".TrimEnd();
            if (response.StatusCode is >= HttpStatusCode.MultipleChoices and < HttpStatusCode.BadRequest)
                return new NotificationDeliveryResult(
                    false, $"{status}: the server redirects to {response.Headers.Location}, and redirects are not " +
                    "followed: if that address is yours, use it as the webhook instead");
            return new NotificationDeliveryResult(
                response.IsSuccessStatusCode, status + await ReadBodyStartAsync(response, cancellation));
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            return new NotificationDeliveryResult(
                false, $"no response: {e.InnerException?.Message ?? e.Message}".TrimEnd('.'));
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Reads the start of the response body, which is enough to explain a rejection.</summary>
    private static async Task<string> ReadBodyStartAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        var bytes = new byte[MaxBodyBytes];
        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        var read = await body.ReadAtLeastAsync(bytes, MaxBodyBytes, throwOnEndOfStream: false, cancellation);
        var text = Encoding.UTF8.GetString(bytes, 0, read).Trim();
        return text.Length == 0 ? "" : $": {text.ReplaceLineEndings(" ")}";
    }
}
