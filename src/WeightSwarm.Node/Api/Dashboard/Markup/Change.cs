namespace WeightSwarm.Node.Api.Dashboard.Markup;

/// <summary>
/// What the owner may change. Who was let in by <c>weightswarm open</c> gets buttons, everybody else the commands that
/// do the same.
/// </summary>
/// <param name="IsOwner">Whether the reader was let in.</param>
internal readonly record struct Change(bool IsOwner)
{
    /// <summary>One button without anything to fill in.</summary>
    /// <param name="action">The last part of its address.</param>
    /// <param name="label">What it says.</param>
    /// <param name="command">The command that does the same.</param>
    public Html Button(string action, string label, string command) => Form(action, label, command, Html.None);

    /// <summary>A button below fields.</summary>
    public Html Form(string action, string label, string command, Html fields) => !IsOwner ? Commands.Line(command)
        : Html.Of($"""
            <form method="post" action="/do/{action}">{fields}<button>{label}</button></form>
            """);

    /// <summary>A value that goes with a button.</summary>
    public static Html Hidden(string name, string value) =>
        Html.Of($"""<input type="hidden" name="{name}" value="{value}">""");

    /// <summary>A field to type into.</summary>
    /// <param name="name">Of the value.</param>
    /// <param name="label">What to type.</param>
    /// <param name="value">What stands in it at first.</param>
    /// <param name="example">What may stand there.</param>
    public static Html Field(string name, string label, string value = "", string example = "") => Html.Of($"""
        <label>{label}<input name="{name}" value="{value}" placeholder="{example}" autocomplete="off"
            spellcheck="false" required></label>
        """);
}
