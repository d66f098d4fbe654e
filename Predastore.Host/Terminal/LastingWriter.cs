using System.Text;

namespace Predastore.Host.Terminal;

/// <summary>Drops all output after the first write error, such as that of a closed terminal.</summary>
internal sealed class LastingWriter(TextWriter inner) : TextWriter
{
    private volatile bool _ended;

    public override Encoding Encoding => inner.Encoding;

    public override void Write(char value) => Try(() => inner.Write(value));

    public override void Write(string? value) => Try(() => inner.Write(value));

    public override void WriteLine(string? value) => Try(() => inner.WriteLine(value));

    public override void Flush() => Try(inner.Flush);

    public override Task FlushAsync(CancellationToken cancellationToken)
    {
        Flush();
        return Task.CompletedTask;
    }

    private void Try(Action write)
    {
        if (_ended)
            return;
        try
        {
            write();
        }
        catch (IOException)
        {
            _ended = true;
        }
    }
}
