using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>Comparisons whose exceptions show the expected and the actual value.</summary>
internal static class Expect
{
    public static void Code(Result result, ResultCode expected)
    {
        if (result.Code != expected)
        {
            throw new ModelMismatchException($"Answered {result.Code} instead of {expected}.");
        }
    }

    public static void Number(long number, long expected, string what)
    {
        if (number != expected)
        {
            throw new ModelMismatchException($"{what} is {number} instead of {expected}.");
        }
    }

    public static void Answer(ItemResult result, ResultCode expected, ModelRun? run, string about)
    {
        if (result.Code != expected)
        {
            throw new ModelMismatchException($"{about}: answered {result.Code} instead of {expected}; {run}.");
        }

        if (run is not null && (result.RunSeq != run.Seq || !run.IsSeenAs(result.State)))
        {
            throw new ModelMismatchException($"{about}: answered {result.RunSeq} {result.State}, but it is {run}.");
        }

        if (run is not null && result.IsCancelling != run.IsCancelling)
        {
            throw new ModelMismatchException($"{about}: answered cancelling = {result.IsCancelling}, but it is {run}.");
        }
    }
}
