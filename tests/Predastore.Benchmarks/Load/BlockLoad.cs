using System.Diagnostics;

namespace Predastore.Benchmarks.Load;

/// <summary>
/// Block storage: the clients of the cell read random ranges of 4 KiB while 16 others upload whole objects. Rate and latency are
/// those of the reads. CPU time, bytes and flushes include the uploads.
/// </summary>
internal sealed class BlockLoad(Cell cell, Server server, string? caFile, byte[] body)
{
    private const int Uploaders = 16;
    private const int RangeBytes = 4 << 10;
    private const int RangesPerClient = 1024;

    private volatile bool _done;
    private int _uploads;

    /// <inheritdoc cref="Cell.Run"/>
    public Measurement Run(TimeSpan duration, bool first)
    {
        var connections = new Connection?[cell.Clients + Uploaders];
        var requests = new Request[connections.Length][];
        try
        {
            Measurement.AtOnce(connections.Length, client =>
            {
                Connection connection = connections[client] = new Connection(server.EndpointOf(client), caFile);
                requests[client] = client < cell.Clients ? Reads(client) : Puts(client);
                foreach (Request put in first && client < cell.Clients ? Puts(client) : [])
                    connection.Send(put);
            });
            return Measure(duration, (client, i) => connections[client]!.Send(requests[client][i % requests[client].Length]));
        }
        finally
        {
            foreach (Connection? connection in connections)
                connection?.Dispose();
        }
    }

    private Measurement Measure(TimeSpan duration, Action<int, int> send)
    {
        var watch = Stopwatch.StartNew();
        Task uploading = Task.Run(() => Measurement.AtOnce(Uploaders, uploader =>
        {
            for (int i = 0; !_done; i++)
            {
                send(cell.Clients + uploader, i);
                Interlocked.Increment(ref _uploads);
            }
        }));
        Measurement reads;
        try
        {
            reads = Measurement.Run(cell.Clients, duration, server.Pids, send);
        }
        finally
        {
            _done = true;
            uploading.GetAwaiter().GetResult();
        }

        return reads with { UploadRate = _uploads / watch.Elapsed.TotalSeconds };
    }

    private Request[] Puts(int client)
        => [.. Enumerable.Range(0, cell.Keys).Select(key => server.Sign(client, "PUT", PathOf(client, key), body))];

    private Request[] Reads(int client) => [.. Enumerable.Range(0, RangesPerClient).Select(i => server
        .Sign(client, "GET", PathOf(client, i % cell.Keys))
        .WithRange(Random.Shared.Next(cell.Bytes / RangeBytes) * RangeBytes, RangeBytes))];

    private string PathOf(int client, int key) => $"{server.Bucket}/{cell.Name}/{client}/{key}";
}
