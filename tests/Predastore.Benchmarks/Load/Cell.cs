namespace Predastore.Benchmarks.Load;

/// <summary>One kind of load: a row of the table.</summary>
/// <param name="Operation">
/// A method of HTTP, LIST, BLOCK for the <see cref="BlockLoad"/>, or MIXED: 45 % GET, 30 % HEAD, 15 % PUT and 10 % DELETE.
/// </param>
/// <param name="Keys">Objects of each client.</param>
internal sealed record Cell(string Operation, int Bytes, int Clients, int Keys = 16)
{
    private const int Small = 4 << 10;

    /// <summary>The default mix of MinIO's benchmark <c>warp</c>, on fewer objects.</summary>
    public static Cell Warp { get; } = new("MIXED", 10 << 20, 20, Keys: 2);

    public static Cell Block { get; } = new("BLOCK", 4 << 20, 4, Keys: 4);

    public static IReadOnlyList<Cell> All { get; } =
    [
        new("PUT", Small, 16), new("GET", Small, 16), new("PUT", Small, 64), new("GET", Small, 64), new("PUT", Small, 1), new("GET", Small, 1),
        new("HEAD", Small, 16), new("DELETE", Small, 16, Keys: 256), new("MIXED", Small, 16), new("LIST", Small, 4, Keys: 250),
        new("PUT", 64 << 10, 16), new("GET", 64 << 10, 16), new("PUT", 1 << 20, 16, Keys: 4), new("GET", 1 << 20, 16, Keys: 4),
        new("PUT", 8 << 20, 6, Keys: 2), new("GET", 8 << 20, 6, Keys: 2), new("PUT", 64 << 20, 3, Keys: 2), new("GET", 64 << 20, 3, Keys: 2),
        new("PUT", 1 << 20, 64, Keys: 2), new("GET", 1 << 20, 64, Keys: 2),
        new("PUT", 8 << 20, 64, Keys: 1), new("GET", 8 << 20, 64, Keys: 1),
        Warp, Block,
    ];

    /// <summary>Objects consist of the start of these bytes. They are random if it is null.</summary>
    public byte[]? Content { get; init; }

    /// <summary>Such as <c>put-4k-16</c>.</summary>
    public string Name => $"{Operation.ToLowerInvariant()}-{(Bytes < 1 << 20 ? $"{Bytes >> 10}k" : $"{Bytes >> 20}m")}-{Clients}";

    /// <summary>Measures one round.</summary>
    /// <param name="first">True if the objects of this cell are not stored yet.</param>
    public Measurement Run(Server server, string? caFile, TimeSpan duration, bool first)
    {
        byte[] body = Body();
        if (Operation == Block.Operation)
            return new BlockLoad(this, server, caFile, body).Run(duration, first);
        var connections = new Connection?[Clients];
        var requests = new Request[Clients][];
        try
        {
            Measurement.AtOnce(Clients, client =>
            {
                Connection connection = connections[client] = new Connection(server.EndpointOf(client), caFile);
                string[] keys = [.. Enumerable.Range(0, Keys).Select(key => $"{server.Bucket}/{Name}/{client}/{key}")];
                if (Operation == "DELETE" || (first && Operation != "PUT"))
                    foreach (string key in keys)
                        connection.Send(server.Sign(client, "PUT", key, body));
                requests[client] = [.. keys.SelectMany(key => StepsOn(server, key)).Select(step => step.Method == "PUT"
                    ? server.Sign(client, step.Method, step.Target, body)
                    : server.Sign(client, step.Method, step.Target) with { AnswerBytes = step.Method == "DELETE" || Operation == "LIST" ? null : Bytes })];
                if (Operation != "MIXED")
                    return;

                // Each client starts at another step, so that a short round has the whole mix. A first DELETE needs its object.
                requests[client] = [.. requests[client][client..], .. requests[client][..client]];
                connection.Send(server.Sign(client, "PUT", keys[0] + "-new", body));
            });
            return Measurement.Run(
                Clients, duration, server.Pids, (client, i) => connections[client]!.Send(requests[client][i % requests[client].Length]),
                eachMax: Operation == "DELETE" ? Keys : int.MaxValue);
        }
        finally
        {
            foreach (Connection? connection in connections)
                connection?.Dispose();
        }
    }

    /// <summary>Writes and syncs the same bytes without a server.</summary>
    public Measurement RunOnDisk(string parent, TimeSpan duration)
    {
        string folder = Directory.CreateDirectory(Path.Combine(parent, $"raw-{Environment.ProcessId}")).FullName;
        byte[] body = Body();
        try
        {
            return Measurement.Run(Clients, duration, [Environment.ProcessId], (client, i) =>
            {
                using var file = new FileStream(Path.Combine(folder, $"{client}-{i % Keys}"), FileMode.Create, FileAccess.Write, FileShare.None, 0);
                file.Write(body);
                file.Flush(flushToDisk: true);
            });
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private IEnumerable<(string Method, string Target)> StepsOn(Server server, string key) => Operation switch
    {
        "LIST" => [("GET", $"{server.Bucket}?list-type=2&prefix={Name}")],
        "MIXED" => "GHPGHGDGHPGHGDGHPGHG".Select(letter => letter switch
        {
            'G' => ("GET", key),
            'H' => ("HEAD", key),
            'P' => ("PUT", key + "-new"),
            _ => ("DELETE", key + "-new"),
        }),
        _ => [(Operation, key)],
    };

    private byte[] Body()
    {
        byte[] body = new byte[Bytes];
        if (Content is null)
            Random.Shared.NextBytes(body);
        else
            Content.AsSpan(0, Bytes).CopyTo(body);
        return body;
    }
}
