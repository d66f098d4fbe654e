namespace Predastore.Actors.Hosting;

/// <summary>The state of a log entry that an actor wrote. It keeps the fixed words apart from the values.</summary>
/// <param name="Text">The whole line.</param>
/// <param name="Template">A constant with placeholders like <c>{0}</c>; null for a line of Akka itself.</param>
/// <param name="Arguments">The values of the placeholders.</param>
/// <param name="Cause">The exception, also if the line is printed without it.</param>
public sealed record ActorLine(string Text, string? Template, IEnumerable<object?> Arguments, Exception? Cause)
{
    public override string ToString() => Text;
}
