using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Limits;

/// <summary>Asks whether a rate means bits or bytes. Each answer submits the form again with a clear unit.</summary>
internal static class RateUnitPage
{
    public static DashboardPage Render(string action, FormValues form, string field, AmbiguousRate rate)
    {
        Html RenderAnswer(string label, string spelling) => DashboardActionControls.Owner.Form(
            action, label, command: "", Html.Each(
                form.Fields.Keys, name => DashboardActionControls.Hidden(name, name == field ? spelling : form[name])));
        return new DashboardPage("Limits", Html.Of($"""
            <h1 class="title">{(field == "up" ? "Upload limit" : "Download limit")}</h1>
            <div class="stack">
            <section class="card" aria-labelledby="unit">
            <h2 id="unit">{rate.Question}</h2>
            {RenderAnswer(rate.BitsLabel, rate.AsBits)}
            {RenderAnswer(rate.BytesLabel, rate.AsBytes)}
            <p class="small">Nothing is saved until you choose. <a href="/limits">Cancel</a></p>
            </section>
            </div>
            """))
        { RefreshSeconds = 0 };
    }
}
