using System.Text;
using Predastore.Http.Protocol;

namespace Predastore.Host.Terminal;

/// <summary>All that a command prints goes through it, so that no text of a user can steer the terminal.</summary>
internal sealed class TerminalWriter(TextWriter inner) : TextWriter
{
    public TextWriter Inner => inner;

    public override Encoding Encoding => inner.Encoding;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) => inner.Write(SafeText.Lines(value ?? ""));

    public override void WriteLine(string? value) => inner.WriteLine(SafeText.Lines(value ?? ""));

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);
}
