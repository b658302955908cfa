namespace WeightSwarm.IntegrationTests.Web;

/// <summary>A browser for tests that start their own daemons.</summary>
public sealed class BrowserFixture : IAsyncLifetime
{
    internal Browser Browser { get; private set; } = null!;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => Browser = await Browser.StartAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // xunit also disposes a fixture that did not start.
        if (Browser is not null) await Browser.DisposeAsync();
    }
}
