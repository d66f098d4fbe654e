using Predastore.Benchmarks.Apply;
using Predastore.Benchmarks.Fill;
using Predastore.Benchmarks.Links;
using Predastore.Benchmarks.Load;
using Predastore.Benchmarks.Policies;
using Predastore.Benchmarks.Scale;

// scripts/bench.sh calls these commands. Anything else goes to BenchmarkDotNet.
if (args is ["load", .. string[] load])
    return LoadProgram.Run(load);
if (args is ["bare", string address, string certificate, string key, string folder])
    return await BareServer.RunAsync(address, certificate, key, folder);
if (args is ["link", string device, string roundTripMs, string lossPercent])
    return LinkProgram.Run(device, roundTripMs, lossPercent);
if (args is ["scale", .. string[] scale])
    return await ScaleProgram.RunAsync(scale);
if (args is ["fill", .. string[] fill])
    return await FillProgram.RunAsync(fill);
if (args is ["apply", string release, string directory])
    return ApplyProgram.Run(release, directory);
if (args is ["policies"])
    return PoliciesProgram.Run();
BenchmarkDotNet.Running.BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(args);
return 0;
