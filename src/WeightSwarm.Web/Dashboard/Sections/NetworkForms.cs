using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders the forms that join or create a network, filled in with what the user last typed.</summary>
internal static class NetworkForms
{
    /// <summary>Asks for a preview if the node has another network. Without this field, joining is refused.</summary>
    public const string ReviewField = "review";

    /// <summary>The field with the node's name. Without it, the name is unchanged.</summary>
    public const string NodeNameField = "node-name";

    /// <summary>
    /// Renders the form that joins a network. It also asks for the node's name, unless <paramref name="nodeName"/>, the
    /// current one, is null.
    /// </summary>
    public static Html RenderJoin(FormValues typed, DashboardActionControls controls, string? nodeName) =>
        controls.Form("join", "Join", "weightswarm network join INVITE", Html.Of($"""
            {DashboardActionControls.Field("invite", "Invite or link", typed["invite"])}
            {DashboardActionControls.OptionalField("at", "Address, if you were given one", typed["at"], "HOST:PORT")}
            {(nodeName is null ? Html.None : RenderNodeName(typed, nodeName))}
            {DashboardActionControls.Hidden(ReviewField, "1")}
            """));

    /// <summary>Renders the form that adds an address for the node's current network.</summary>
    public static Html RenderAddress(FormValues typed, DashboardActionControls controls) => controls.Form(
        "join", "Try this address", "weightswarm network join INVITE --at HOST:PORT",
        DashboardActionControls.Field("at", "Address of another node", typed["at"], "HOST:PORT"));

    public static Html RenderCreate(FormValues typed, DashboardActionControls controls, string nodeName) => Html.Of($"""
        <p>Anyone on the internet can download a network's models, and see its nodes' addresses, unless it is private.
        You cannot change that later.</p>
        {controls.Form("create", "Create a network", "weightswarm network create NAME", Html.Of($"""
            {DashboardActionControls.Field("name", "Network name", typed["name"])}
            {RenderNodeName(typed, nodeName)}
            {DashboardActionControls.Checkbox("private", "Private", typed.Has("private"))}
            """))}
        """);

    private static Html RenderNodeName(FormValues typed, string current)
    {
        var offered = current.Length > 0 ? current : NodeName.Suggest(Environment.MachineName);
        return DashboardActionControls.OptionalField(
            NodeNameField, "This node's name, which every node can see",
            typed.Has(NodeNameField) ? typed[NodeNameField] : offered, "none");
    }
}
