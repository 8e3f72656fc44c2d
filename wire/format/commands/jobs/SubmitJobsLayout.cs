using System.Buffers;
using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>Binary layout: <c>namespace | queues | n jobs</c>.</summary>
internal static class SubmitJobsLayout
{
    public static void Write(IBufferWriter<byte> output, SubmitJobs command)
    {
        output.WriteString(command.Namespace);
        output.WriteStrings(command.Queues);
        output.WriteVarint((uint)command.Jobs.Length);
        foreach (ref readonly var job in command.Jobs.AsSpan())
        {
            NewJobLayout.Write(output, in job, command.Queues.Length);
        }
    }

    public static SubmitJobs Read(ref ByteReader input)
    {
        var ns = input.ReadString("namespace");
        var queues = input.ReadStrings("queues");
        var jobs = new NewJob[input.ReadCount(NewJobLayout.MinBytes, "jobs")];
        for (var i = 0; i < jobs.Length; i++)
        {
            jobs[i] = NewJobLayout.Read(ref input, queues.Length);
        }

        return new SubmitJobs(ns, queues, jobs);
    }
}
