using WeightSwarm.Control.Networks;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Asks before an action that lowers the number of copies that count.</summary>
internal static class CopyLossPage
{
    private const string ConsentField = "fewest";
    private const int MaxShown = 20;

    /// <summary>
    /// Returns the page that posts the form to /do/ACTION again. Returns null if the action lowers nothing, or if the
    /// form confirms an outcome that is no better. Exact counts are not compared, because they change during repairs.
    /// </summary>
    public static DashboardActionResult? Ask(
        CopyLossPreview preview, FormValues form, string question, string action, string label)
    {
        if (preview.Losses is not [var worst, ..] losses) return null;
        if (int.TryParse(form[ConsentField], CultureInfo.InvariantCulture, out var fewest) && fewest <= worst.After)
            return null;
        var effects = Html.Of($"""
            <p class="loss">{Plural.Format(losses.Length, "model")} would have fewer copies that count:</p>
            <ul class="jobs">{Html.Each(losses.Take(MaxShown), Render)}</ul>
            {(losses.Length <= MaxShown ? Html.None
                : Html.Of($"<p>And {losses.Length - MaxShown} more, none with fewer copies than these.</p>"))}
            <p>{preview.Note}.</p>
            """);
        var fields = Html.Each(
            form.Fields.Keys.Where(name => name != ConsentField),
            name => ConfirmationPage.RenderSubjects(form.GetAll(name), name));
        var page = ConfirmationPage.Render(
            question, effects, action, label,
            Html.Of($"{fields}{DashboardActionControls.Hidden(ConsentField, $"{worst.After}")}"));
        var outdated = new CommandException(
            ErrorCode.NotConfirmed, "nothing was changed, because even fewer copies would be left: check them again");
        return DashboardActionResult.Show(form.Has(ConsentField) ? page with { Problem = outdated } : page);
    }

    private static Html Render(CopyLoss loss) => Html.Of($"""
        <li class="job"><bdi>{loss.Model}</bdi>:
        from {Plural.Format(loss.Before, "copy", "copies")} to {loss.After}</li>
        """);
}
