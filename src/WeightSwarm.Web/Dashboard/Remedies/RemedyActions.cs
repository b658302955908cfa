using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Settings;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Remedies;

/// <summary>Handles the buttons of remedies that have no page of their own.</summary>
internal sealed class RemedyActions(CurrentRemedies offered, SettingsReloader config, VerificationRunner verification)
    : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapAction("verify", VerifyAsync);
        app.MapAction("reload-settings", ReloadAsync);
    }

    private async Task<DashboardActionResult> VerifyAsync(FormValues form, CancellationToken cancellation)
    {
        var title = await verification.StartAsync(cancellation) ? "Verification has finished" : "Verifying";
        return DashboardActionResult.FromNotes(
            form, title, ["Any damage appears as a problem on the overview. You can close this page"]);
    }

    private async Task<DashboardActionResult> ReloadAsync(FormValues form, CancellationToken cancellation)
    {
        await offered.RequireAsync(RemedyActionKind.ReloadSettings, form, cancellation);
        if (await config.ReloadAsync(cancellation)) return DashboardActionResult.Overview;
        throw new CommandException(ErrorCode.Failure, "the configuration still has errors, which the overview shows");
    }
}
