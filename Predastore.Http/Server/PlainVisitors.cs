using System.IO.Pipelines;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Connections;

namespace Predastore.Http.Server;

/// <summary>
/// Sends a browser that speaks plain HTTP to the HTTPS port of the console on to HTTPS. It would show an empty page.
/// </summary>
internal static partial class PlainVisitors
{
    private const int HeadBytesMax = 4096;

    /// <summary>Looks at the first bytes of a connection, and passes it on unless they are a plain GET.</summary>
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate tls, TimeSpan patience)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        limit.CancelAfter(patience);
        PipeReader input = connection.Transport.Input;
        try
        {
            ReadResult read = await input.ReadAsync(limit.Token);
            string head = Encoding.Latin1.GetString(read.Buffer.Slice(0, Math.Min(read.Buffer.Length, HeadBytesMax)));
            input.AdvanceTo(read.Buffer.Start);
            if (Request().Match(head) is { Success: true } plain)
            {
                await connection.Transport.Output.WriteAsync(
                    Encoding.ASCII.GetBytes("HTTP/1.1 307 Temporary Redirect\r\nConnection: close\r\nContent-Length: 0\r\n"
                        + $"Location: https://{plain.Groups[1].Value}/\r\n\r\n"),
                    limit.Token);
                return;
            }
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            return;
        }

        await tls(connection);
    }

    [GeneratedRegex(@"\AGET .*?\r\nHost: *([A-Za-z0-9.:_\[\]-]+)\r\n", RegexOptions.Singleline | RegexOptions.IgnoreCase)]
    private static partial Regex Request();
}
